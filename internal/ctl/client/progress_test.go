package client

import (
	"bytes"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestUploadProgress(t *testing.T) {
	for _, tc := range []struct {
		name    string
		seconds int
		inPlace bool
		want    string
	}{
		{name: "fast", seconds: 2},
		{name: "in a pipeline", seconds: 20,
			want: "sending a: 0.3 MB of 2.0 MB (15%)\nsending a: 1.2 MB of 2.0 MB (60%)\nsent a: 2.0 MB\n"},
		{name: "on a terminal", seconds: 3, inPlace: true,
			want: "\rsending a: 0.3 MB of 0.3 MB (100%)\x1b[K\rsent a: 0.3 MB\x1b[K\n"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				const perSecond = 100_000
				var got strings.Builder
				p := NewProgressReader(bytes.NewReader(make([]byte, tc.seconds*perSecond)), "a", &got)
				p.size, p.inPlace = int64(tc.seconds*perSecond), tc.inPlace
				for err := error(nil); err == nil; {
					time.Sleep(time.Second)
					_, err = p.Read(make([]byte, perSecond))
				}
				p.Finish()
				if got.String() != tc.want {
					t.Errorf("got %q, want %q", got.String(), tc.want)
				}
			})
		})
	}
}
