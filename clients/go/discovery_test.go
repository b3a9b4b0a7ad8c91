package concord

import "testing"

const twoInstances = `{"instances": [
	{"id": "a", "weight": 100000, "state": "passing", "endpoints": [{"scheme": "http", "host": "a", "port": 81}]},
	{"id": "b", "weight": 900000, "state": "warning", "endpoints": [
		{"scheme": "http", "host": "::1", "port": 81}, {"name": "rpc", "scheme": "grpc", "host": "::1", "port": 82}]}]}`

func TestTheServerRoutesForTheCallersPlace(t *testing.T) {
	t.Setenv("CONCORD_ZONE", "eu-1")
	m := newMember(t, twoInstances)
	stock, err := connect(t, m.url, WithRegion("eu")).Discover(ctx, "stock", Filter{Environment: "prod"})
	equal(t, err, nil)
	contains(t, <-m.requests, "?callerRegion=eu&callerZone=eu-1&environment=prod&healthy=true&routed=true&")

	picks := map[string]int{}
	for range 10000 {
		instance, err := stock.Pick()
		equal(t, err, nil)
		picks[instance.ID]++
	}
	if picks["a"] < 730 || picks["a"] > 1270 { // Nine standard deviations.
		t.Fatal(picks)
	}
}

func TestAnInstanceHasAllItsEndpoints(t *testing.T) {
	stock, err := connect(t, newMember(t, twoInstances).url).Discover(ctx, "stock", Filter{})
	equal(t, err, nil)
	b := stock.Instances()[1]

	equal(t, b.URL, "http://[::1]:81")
	for _, name := range []string{"rpc", "grpc"} {
		endpoint, found := b.Endpoint(name)
		equal(t, found, true)
		equal(t, endpoint.Address(), "[::1]:82")
	}
	_, found := b.Endpoint("metrics")
	equal(t, found, false)
}

func TestSavedInstancesAreUsedOnlyWhileNoServerAnswers(t *testing.T) {
	dir := WithCacheDir(t.TempDir())
	first, err := connect(t, newMember(t, twoInstances).url, dir).Discover(ctx, "stock", Filter{})
	equal(t, err, nil)

	_, err = connect(t, newMember(t, `{"code": "no", "remedy": ""}`).url, dir).Discover(ctx, "stock", Filter{})
	equal(t, hasCode(err, "no"), true)
	_, err = connect(t, outage(t), dir, WithZone("other")).Discover(ctx, "stock", Filter{})
	is(t, err, ErrUnavailable)

	m := newMember(t, "<html>", "<html>")
	stock, err := connect(t, m.url, dir).Discover(ctx, "stock", Filter{})
	equal(t, err, nil)
	equal(t, stock.Instances(), first.Instances())

	m.answers <- `{"revision": 7, "instances": []}`
	m.await("since=7")
	_, err = stock.Pick()
	is(t, err, ErrNoInstance)
}
