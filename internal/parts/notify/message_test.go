package notify

import "testing"

func TestChatTextDefusesMarkup(t *testing.T) {
	got := chatText("@here <!channel> [docs](https://example.test)")
	if want := "@\u200bhere &lt;!channel&gt; [docs]\u200b(https://example.test)"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
