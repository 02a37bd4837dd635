package child

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

func numbered(from, to int) (lines []string) {
	for i := from; i < to; i++ {
		lines = append(lines, fmt.Sprintf("line %d", i))
	}
	return lines
}

func TestTail(t *testing.T) {
	type piece struct {
		stream Stream
		text   string
	}
	long := strings.Repeat("x", 3*tailLineBytes)
	for name, c := range map[string]struct {
		pieces []piece
		want   []string
	}{
		"nothing": {nil, []string{}},
		"in pieces": {
			[]piece{{Stdout, "a"}, {Stderr, "E"}, {Stdout, "b\nc"}, {Stderr, "F\n"}, {Stdout, "\n"}},
			[]string{"ab", "EF", "c"},
		},
		"without an end": {[]piece{{Stderr, "why"}, {Stdout, "a\nb"}}, []string{"a", "b", "why"}},
		"empty lines":    {[]piece{{Stdout, "a\n\n"}}, []string{"a", ""}},
		"of Windows":     {[]piece{{Stdout, "a\r\nb\r\n"}}, []string{"a", "b"}},
		"the last 50": {
			[]piece{{Stdout, strings.Join(numbered(0, 5000), "\n") + "\n"}},
			numbered(4950, 5000),
		},
		"a long one is cut": {
			[]piece{{Stdout, long[:100]}, {Stdout, long[100:] + "\nb\n"}},
			[]string{long[:tailLineBytes] + "…", "b"},
		},
		"between its letters": {
			[]piece{{Stdout, "a" + strings.Repeat("é", tailLineBytes)}},
			[]string{"a" + strings.Repeat("é", tailLineBytes/2-1) + "…"},
		},
		"one that never ends": {
			[]piece{{Stdout, "a\n"}, {Stdout, long}, {Stdout, long}},
			[]string{"a", long[:tailLineBytes] + "…"},
		},
		"long ones in one read": {
			[]piece{{Stdout, "a\n" + strings.Repeat("y", 60<<10) + "\nb\n"}},
			[]string{"a", strings.Repeat("y", tailLineBytes) + "…", "b"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			var tail tail
			for _, p := range c.pieces {
				tail.consume(p.stream, []byte(p.text))
			}
			if got := tail.lines(); fmt.Sprintf("%q", got) != fmt.Sprintf("%q", c.want) {
				t.Errorf("got  %.300q\nwant %.300q", got, c.want)
			}
		})
	}
}

// One large chunk yields the same tail as the same output written line by line.
func TestTailOfLongPieces(t *testing.T) {
	for name, line := range map[string]func(i int) string{
		"short":                  func(i int) string { return fmt.Sprint("line ", i) },
		"some of Windows":        func(i int) string { return fmt.Sprint("line ", i, []string{"", "\r"}[i%2]) },
		"one that is long":       func(i int) string { return strings.Repeat("x", 1+i/990*i%991*3) },
		"all of a middle length": func(i int) string { return strings.Repeat("x", 200+i%7) },
		"empty":                  func(int) string { return "" },
	} {
		var all, single tail
		var text strings.Builder
		for i := range 1000 {
			text.WriteString(line(i) + "\n")
			single.consume(Stdout, []byte(line(i)+"\n"))
		}
		all.consume(Stderr, []byte("before"))
		all.consume(Stderr, []byte("\nthis"))
		all.consume(Stdout, []byte(text.String()+"more"))
		single.consume(Stderr, []byte("this"))
		single.consume(Stdout, []byte("more"))
		if got, want := all.lines(), single.lines(); !slices.Equal(got, want) {
			t.Errorf("%s:\ngot  %.300q\nwant %.300q", name, got, want)
		}
	}
}

// The tail's memory is bounded for any amount of output, and is zero without output.
func TestTailIsBounded(t *testing.T) {
	var tail tail
	for i := range 10_000 {
		tail.consume(Stdout, []byte(strings.Repeat("z", i%5000)+"\n"))
	}
	if got := cap(tail.Text) + cap(tail.Open[Stdout]); got > 4*tailBytes {
		t.Errorf("holds %d bytes", got)
	}
	if got := len(strings.Join(tail.lines(), "\n")); got > tailBytes || got < tailBytes/2 {
		t.Errorf("returns %d bytes", got)
	}
	if line := []byte("steady output\n"); testing.AllocsPerRun(1000, func() { tail.consume(Stdout, line) }) > 0 {
		t.Error("output that goes on takes more and more memory")
	}
}

func BenchmarkTail(b *testing.B) {
	piece := []byte(strings.Repeat(strings.Repeat("x", 80)+"\n", readSize/81))
	b.SetBytes(int64(len(piece)))
	var tail tail
	for b.Loop() {
		tail.consume(Stdout, piece)
	}
}

// TestTailMasksSecrets checks that the values of secret_env stay masked after an upgrade in place.
func TestTailMasksSecrets(t *testing.T) {
	spec := &process.Spec{Lifecycle: process.Lifecycle{Secrets: []process.Secret{{Name: "KEY"}}}}
	before := tail{Secrets: secretsIn(&Command{Env: []string{"KEYS=plain", "KEY=hunter2"}}, spec)}
	before.consume(Stdout, []byte("plain hun"))
	data, err := json.Marshal(before.save())
	if err != nil {
		t.Fatal(err)
	}
	var saved SavedTail
	if err := json.Unmarshal(data, &saved); err != nil {
		t.Fatal(err)
	}
	after := saved.restore()
	after.consume(Stdout, []byte("ter2\n"))
	if got, want := after.lines(), []string{"plain ***"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// TestTailMasksPasswords checks that the passwords in a child's environment are masked, also at the end of a truncated
// line, and after upgrades in place.
func TestTailMasksPasswords(t *testing.T) {
	cmd := &Command{Env: []string{"DB_PASSWORD=shop", "SMTP_PASSWORD=Zr4-hN8w", "URL=pg://shop:kq7-Vt2x@db/shop"}}
	output := newTail(cmd, &process.Spec{})
	filler := strings.Repeat("x", tailLineBytes-len("Zr4-h"))
	output.consume(Stderr, []byte("/srv/shop Zr4-hN8w pg://shop:kq7-Vt2x@db:5432\n"+filler+"Zr4-hN8w\n"))
	want := []string{"/srv/shop *** pg://shop:***@db:5432", filler + "***…"}
	for upgrades := range 3 {
		if got := output.lines(); !slices.Equal(got, want) {
			t.Errorf("after %d upgrades: got %q, want %q", upgrades, got, want)
		}
		output = output.save().restore()
	}
}
