package notify

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
)

func TestChatTextDefusesMarkup(t *testing.T) {
	got := chatText("@here <!channel> [docs](https://example.test)")
	if want := "@\u200bhere &lt;!channel&gt; [docs]\u200b(https://example.test)"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestHeadlineNeedsNoSenderOrRepetition(t *testing.T) {
	onStage(t, func(s *stage) {
		p := failure(doctor.Fatal, "shop:web", "")
		p.Summary, p.Impact = "shop:web is down: 0 of 2 replicas respond", "0 of 2 replicas serve"
		p.Evidence, p.HasFailures = []string{"refused", "refused"}, true
		s.list(p)
		s.nodes["n2"].history.Add(fatal("shop:web_0"))
		if got := s.expect(soon, "open program/shop:web")[0].Text; got != p.Summary+"\n  | refused" {
			t.Errorf("got the opening %q", got)
		}
		s.list()
		if got := s.expect(time.Hour, "closed program/shop:web")[0].Text; got != "resolved: "+p.Summary {
			t.Errorf("got the closing %q", got)
		}
	})
}
