package proxy

import (
	"io"
	"strings"
	"testing"
)

func TestDrainClosesWebSocketBetweenFrames(t *testing.T) {
	for name, test := range map[string]struct{ sent, want string }{
		"no frame":       {want: restartFrame},
		"short frames":   {sent: "\x81\x01x\x89\x00", want: restartFrame},
		"16-bit length":  {sent: "\x82\x7e\x01\x00" + strings.Repeat("x", 1<<8), want: restartFrame},
		"64-bit length":  {sent: "\x82\x7f\x00\x00\x00\x00\x00\x01\x00\x00" + strings.Repeat("x", 1<<16), want: restartFrame},
		"half a header":  {sent: "\x82\x7e\x01"},
		"half a payload": {sent: "\x81\x05x"},
		"already closed": {sent: "\x88\x00"},
	} {
		t.Run(name, func(t *testing.T) {
			withSockets(t, func(w *world) {
				w.addReplica(w.shop, "a", w.site)
				c := w.openWebSocket()
				go io.WriteString(c, test.sent) // The replica echoes these bytes.
				must(io.CopyN(io.Discard, c.reader, int64(len(test.sent))))
				w.home.Drain(w.Context(), "a")
				check(w, "the last bytes", string(must(io.ReadAll(c.reader))), test.want)
			})
		})
	}
}
