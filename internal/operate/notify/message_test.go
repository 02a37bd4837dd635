package notify

import (
	"strings"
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
		if got := s.expect(soon, "open program/shop:web")[0].Text; got != p.Summary+"\n```\n  | refused\n```" {
			t.Errorf("got the opening %q", got)
		}
		s.list()
		if got := s.expect(time.Hour, "closed program/shop:web")[0].Text; got != "resolved: "+p.Summary {
			t.Errorf("got the closing %q", got)
		}
	})
}

// The code block stays whole, whatever the lines contain and however many of them fit.
func TestEvidenceIsInOneCodeBlock(t *testing.T) {
	for _, length := range []int{0, 400, 900, 1800, 3000} {
		padding := strings.Repeat("x", length)
		problem := &problemDetails{Summary: "web fails: ```", Evidence: []string{"__init__.py" + padding, "`````" + padding}}
		b := batch{records: []event{{Problem: problem, hasHeadline: true}}, count: 1}
		text := newMessage("n1", b, chatFormat).Text
		parts := strings.Split(text, "```")
		isQuoted := len(parts) == 3 && !strings.Contains(parts[0], "|") && strings.HasPrefix(parts[1], "\n  | ") &&
			strings.HasSuffix(parts[1], "\n") && parts[2] == ""
		if fits := length < maxText; len(text) > maxText || fits && !isQuoted || !fits && len(parts) != 1 {
			t.Errorf("with lines of %d bytes, got %q", length, text)
		}
		if text := newMessage("n1", b, plainFormat).Text; strings.Contains(text, "\n```") {
			t.Errorf("a command gets a code block: %q", text)
		}
	}
}
