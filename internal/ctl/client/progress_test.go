package client

import (
	"bytes"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestFormatMegabytes(t *testing.T) {
	for size, want := range map[int64]string{1: "0.001 MB", 42_000: "0.042 MB", 99_999: "0.100 MB", 3_140_000: "3.1 MB"} {
		if got := FormatMegabytes(size); got != want {
			t.Errorf("FormatMegabytes(%d) = %q, want %q", size, got, want)
		}
	}
}

func TestUploadProgress(t *testing.T) {
	replace := func(text string) string { return "\r\x1b[K\x1b[?7l" + text + "\x1b[?7h" }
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
			want: replace("sending a: 0.3 MB of 0.3 MB (100%)") + replace("sent a: 0.3 MB") + replace("")},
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
