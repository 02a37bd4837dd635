package child

import (
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/lib/secret"
)

func TestTailKeepsHeadingOfLongTrace(t *testing.T) {
	for _, frames := range []int{50, 70, 2000} {
		for _, size := range []int{7, 2000, 1 << 20} {
			kept := tail{Secrets: []secret.String{"tiger-lily"}}
			text := "booting\nwrong key tiger-lily\n" + strings.Repeat("\tfrom a.rb:1\n", frames)
			for chunk := range slices.Chunk([]byte(text), size) {
				kept.consume(Stderr, chunk)
			}
			if got := kept.lines(); len(got) != tailLines || got[0] != "wrong key "+secret.Mask {
				t.Errorf("%d frames in chunks of %d bytes: got %q", frames, size, got)
			}
		}
	}
}

func TestTailKeepsHeadingOfPHPTrace(t *testing.T) {
	for _, label := range []string{"Stack trace:", "[stacktrace]"} {
		var kept tail
		kept.consume(Stderr, []byte("no key\n"+label+"\n"+strings.Repeat("#12 /a.php(1): f()\n", 70)+"exiting\n"))
		if got := kept.lines(); got[0] != "no key" {
			t.Errorf("with %s: got %q", label, got)
		}
	}
}
