package concord

import "testing"

func TestAPatchChangesACopyOfTheSettingsThatWereSentLast(t *testing.T) {
	m := newMember(t, `{"id": "1-v1", "version": "v1", "settings": {"db": {"size": 1, "host": "a"}, "on": true}}`)
	settings, err := Subscribe[map[string]any](ctx, connect(t, m.url), "shop/prod")
	equal(t, err, nil)
	m.await("base=v1")

	m.answers <- `{"id": "2-v2", "version": "v2", "patch": [{"path": ["db", "host"], "value": "b"}]}`

	contains(t, m.await("base=v2"), `"changed":["db:host"]`)
	equal(t, settings.Value()["on"], any(true))
	equal(t, settings.Value()["db"].(map[string]any)["host"], any("b"))
}

func TestAfterAPatchThatDoesNotFitAllSettingsAreRequested(t *testing.T) {
	m := newMember(t, release(1), `{"id": "2-v2", "version": "v2", "patch": [{"path": ["db", "host"], "value": 2}]}`)
	_, err := Subscribe[shop](ctx, connect(t, m.url), "shop/prod")
	equal(t, err, nil)
	m.await("base=v1")

	contains(t, <-m.requests, "poll?from=1-v1")
}
