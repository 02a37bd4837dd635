package loglimit

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestLimiter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		var limiter Limiter
		log := slog.New(slog.NewTextHandler(&out, nil))
		for range maxLines + 500 {
			limiter.Warn(log, "refused", "host", strings.Repeat("x", 10_000))
		}
		if got := strings.Count(out.String(), "\n"); got != maxLines {
			t.Errorf("got %d lines, want %d", got, maxLines)
		}
		if got, most := out.Len(), maxLines*2*maxValue; got > most {
			t.Errorf("got %d bytes, want at most %d", got, most)
		}
		out.Reset()
		time.Sleep(period)
		limiter.Warn(log, "refused", "host", "a")
		if got, want := out.String(), "host=a suppressed=500\n"; !strings.HasSuffix(got, want) {
			t.Errorf("got %q, want a line that ends with %q", got, want)
		}
	})
}
