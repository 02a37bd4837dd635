package ini

import (
	"slices"
	"strings"
	"testing"
)

func TestReplaceKeepsOtherBytes(t *testing.T) {
	wide := func(text string) string { return "\xff\xfe" + strings.Join(strings.Split(text, ""), "\x00") + "\x00" }
	for _, tt := range []struct{ name, file, shown, text, want string }{
		{"comments", "; top\n[a]\nx=1\n;y=2\n\n; of b\n[b]\n", "[a]\nx=1\n;y=2\n", "[a]\nx=2\n",
			"; top\n[a]\nx=2\n\n; of b\n[b]\n"},
		{"a comment above the next header", "[a]\nx=1\n; of b\n[b]\n", "[a]\nx=1\n", "", "; of b\n[b]\n"},
		{"a value that looks like a header", "[a]\nx=1\n\n  [b]\n[c]", "[a]\nx=1\n\n  [b]\n", "[a]\n", "[a]\n[c]"},
		{"mixed line ends", "[a]\r\nx=1\ny=1\r[b]\r\n", "[a]\nx=1\ny=1\n", "[a]\nx=1\nz=1\ny=1\n",
			"[a]\r\nx=1\nz=1\r\ny=1\r[b]\r\n"},
		{"no last line end", "\ufeff[a]\nx=1", "[a]\nx=1\n", "[a]\nx=1\ny=2\n", "\ufeff[a]\nx=1\ny=2"},
		{"Latin-1", "[a]\nx=1 ; f\xfcr\n[b]\n;\xe4", "[a]\nx=1 ; f\ufffdr\n", "[a]\nx=1 ; f\ufffdr\ny=é ; für\n",
			"[a]\nx=1 ; f\xfcr\ny=é ; für\n[b]\n;\xe4"},
		{"Latin-1 in a value", "[a]\nx=f\xfcr\n", "[a]\nx=f\ufffdr\n", "[a]\nx=f\ufffdr\n", "[a]\nx=f\xfcr\n"},
		{"UTF-16", wide("[a]\r\nx=1\r\n[b]"), "[a]\nx=1\n", "[a]\nx=2\n", wide("[a]\r\nx=2\r\n[b]")},
		{"bad lines", "oops\n[a]\noops\n=1\n", "[a]\noops\n=1\n", "[a]\n", "oops\n[a]\n"},
	} {
		w, err := ReadWritten([]byte(tt.file))
		if err != nil {
			t.Fatal(err)
		}
		got, err := w.Replace(w.Sections[0], tt.text)
		if shown := w.Text(w.Sections[0]); shown != tt.shown || string(got) != tt.want || err != nil {
			t.Errorf("%s: shows %q, writes %q, %v", tt.name, shown, got, err)
		}
	}
}

// FuzzWritten compares the sections with those that the daemon reads.
func FuzzWritten(f *testing.F) {
	f.Add("[a]\nx=1\n [b]\n;c\n[d] ; e\r\n y:2\r[f]")
	f.Add("\ufeff [a]\nx=1 ;\xfc\n\ufeff[b]\n")
	f.Add("[program:\x9d]\nx=1\n")
	f.Fuzz(func(t *testing.T, text string) {
		w, unreadable := ReadWritten([]byte(text))
		doc, err := Parse("f", text)
		if err != nil || unreadable != nil || strings.Contains(text, "\r\ufeff") {
			return
		}
		var names []string
		for _, s := range w.Sections {
			if s.Name != defaultSection && !slices.Contains(names, s.Name) {
				names = append(names, s.Name)
			}
		}
		if !slices.Equal(names, doc.Sections()) {
			t.Errorf("%q, but the daemon reads %q", names, doc.Sections())
		}
	})
}
