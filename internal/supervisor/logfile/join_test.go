package logfile

import (
	"os"
	"slices"
	"strings"
	"testing"
)

// readOneByOne reads a history with a Reader that pauses after each line.
func readOneByOne(t *testing.T, h *History) (texts []string) {
	r := h.Reader(Position{})
	for isPaused := true; isPaused; {
		isPaused = false
		before := len(texts)
		for l, err := range r.Lines() {
			if err != nil {
				t.Fatal(err)
			}
			if len(texts) > before {
				isPaused = true
				break
			}
			texts = append(texts, string(l.Text))
		}
	}
	return texts
}

func TestLinesAreWholeWhereverRotationsCut(t *testing.T) {
	const text = "ab\r\n\nc\rd\ne"
	want := []string{"ab", "", "c\rd", "e"}
	for first := 1; first < len(text); first++ {
		for second := first + 1; second <= len(text); second++ {
			files := []string{text[second:], []string{"", "gz:"}[second%2] + text[first:second], text[:first]}
			h := openHistory(t, historyOf(t, files...))
			texts, places := same(t, h, Span{})
			if paused := readOneByOne(t, h); !slices.Equal(texts, want) || !slices.Equal(paused, want) {
				t.Fatalf("%q: got %q, and %q with pauses", files, texts, paused)
			}
			for i, at := range places {
				before, _ := same(t, h, Span{To: at})
				after, _ := same(t, h, Span{From: at})
				if !slices.Equal(before, want[:i]) || !slices.Equal(after, want[i:]) {
					t.Errorf("%q: got %q before line %d, and %q from there on", files, before, i, after)
				}
			}
			for _, lines := range []func(func(Line, error) bool){h.Lines(Span{}), h.LinesBack(Span{})} {
				for l := range lines {
					if l.IsPartial != (string(l.Text) == "e") {
						t.Errorf("%q: IsPartial is %v for %q", files, l.IsPartial, l.Text)
					}
				}
			}
		}
	}
}

func TestLineIsNotJoinedAcrossMissingFile(t *testing.T) {
	path := historyOf(t, "c\n", "b", "a")
	if err := os.Remove(path + ".1"); err != nil {
		t.Fatal(err)
	}
	if texts, _ := same(t, openHistory(t, path), Span{}); !slices.Equal(texts, []string{"a", "c"}) {
		t.Errorf("got %q", texts)
	}
}

func TestJoinedLineIsNotOverlong(t *testing.T) {
	long := strings.Repeat("x", MaxLine-1)
	if texts, _ := same(t, openHistory(t, historyOf(t, "yz\n", long)), Span{}); !slices.Equal(texts, []string{long, "yz"}) {
		t.Errorf("got %.20q", texts)
	}
}
