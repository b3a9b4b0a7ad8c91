package concord

import (
	"net/url"
	"testing"
	"time"
)

func TestAWaitingPollRenewsTheRegistration(t *testing.T) {
	m := newMember(t, granted, release(1))
	client := connect(t, m.url)
	registration, err := client.Register(ctx, "stock", Instance{ID: "a", URL: "http://a"}, noDrain)
	equal(t, err, nil)
	schedule := &registration.lease.renewals
	schedule.granted(1, time.Minute)
	_, err = Subscribe[shop](ctx, client, "shop/prod")
	equal(t, err, nil)
	contains(t, m.await("generation=1"), "renew=stock%2Fa&renewIn=")
	schedule.mu.Lock()
	schedule.interval = time.Hour
	schedule.mu.Unlock()

	m.answers <- " " + release(2)

	m.await("from=2-v2")
	equal(t, schedule.timeLeft() > time.Hour, true)
}

func TestOnlyConfirmationsOfThePresentRegistrationDeferItsRenewal(t *testing.T) {
	var schedule renewals
	first, second := call{query: url.Values{}}, call{query: url.Values{}}
	schedule.granted(1, time.Hour)
	release := schedule.hold(&first)
	schedule.hold(&second)()
	equal(t, len(second.query), 0)

	schedule.granted(2, time.Minute)
	schedule.interval = time.Hour
	first.onSpace()

	equal(t, schedule.timeLeft() <= time.Minute, true)
	release()
	schedule.hold(&second)
	equal(t, second.query.Get("generation"), "2")
}
