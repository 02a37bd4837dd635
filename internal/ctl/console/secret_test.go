package console

import (
	"context"
	"errors"
	"io"
	"testing"
	"testing/synctest"
	"time"
)

func TestCollectSecret(t *testing.T) {
	for name, test := range map[string]struct {
		keys string
		// gap is the time between two bytes.
		gap  time.Duration
		want string
		err  error
	}{
		"typed":          {keys: "wrong\x15tigeü\x7fr\r", gap: time.Minute, want: "tiger"},
		"CRLF":           {keys: "tiger\r\n", want: "tiger"},
		"marked paste":   {keys: pasteStart + "a\r\tb\r\nc\r" + pasteEnd + "\r", gap: time.Minute, want: "a\n\tb\nc"},
		"unmarked paste": {keys: "a\rb\rc", gap: enterPause / 2, err: errUnmarkedPaste},
		"slow key":       {keys: "-----BEGIN KEY-----\rb\r", gap: 2 * enterPause, err: errUnmarkedPaste},
		"arrow key":      {keys: "ab\x1b[Dc\r", err: errControlKey},
		"empty":          {keys: "\r", err: io.EOF},
		"Ctrl-C":         {keys: "a\x03", err: context.Canceled},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				chunks := make(chan inputLine)
				go func() { // If input is left for the shell, synctest reports this goroutine.
					for i := range len(test.keys) {
						time.Sleep(test.gap)
						chunks <- inputLine{line: test.keys[i : i+1]}
					}
				}()
				if got, err := collectSecret(t.Context(), chunks, ""); got != test.want || !errors.Is(err, test.err) {
					t.Errorf("got %q, %v; want %q, %v", got, err, test.want, test.err)
				}
			})
		})
	}
}
