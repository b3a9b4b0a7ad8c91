package concord

import (
	"fmt"
	"strings"
	"testing"
)

// gatedShop hangs in the validation of the size 99. It sends to shopGate twice: when it begins, and to go on.
type gatedShop struct{ Size int }

var shopGate = make(chan struct{})

func (s gatedShop) Validate() error {
	if s.Size == 99 {
		shopGate <- struct{}{}
		shopGate <- struct{}{}
	}
	return nil
}

func TestAValidatorThatHangsOnAQuestionHoldsUpNoRelease(t *testing.T) {
	m := newMember(t, release(1))
	ask := func(id string, size int) {
		m.answers <- fmt.Sprintf(`{"id": "1", "question": {"id": %q, "settings": {"size": %d}}}`, id, size)
	}
	settings, err := Subscribe[gatedShop](ctx, connect(t, m.url), "shop/prod")
	equal(t, err, nil)

	ask("hangs", 99)
	<-shopGate
	contains(t, m.await(`"answer"`), `"answer":{"id":"hangs"}`)
	ask("beside", 5)
	contains(t, m.await(`"answer"`), `"answer":{"id":"beside"}`)
	m.answers <- release(2)
	m.await(`"applied":{"version":"v2"`)
	equal(t, settings.Value(), gatedShop{2})

	<-shopGate
	eventually(t, func() bool {
		ask("later", 5)
		return strings.Contains(m.await(`"answer"`), `"answer":{"id":"later","accepted":true}`)
	})

	ask("last", 99)
	<-shopGate
	equal(t, settings.Close(), nil)
	<-shopGate
}
