package doctest

import (
	"os"
	"strings"
	"testing"
)

// Section is the generated text between two marks in a file.
type Section struct {
	File string
	// After precedes the section, and Before follows it. If Before is empty, the section ends with the file.
	After, Before string
	Text          string
}

// Check fails the test unless the file has the text of the section. With update, it rewrites the file instead.
func (s Section) Check(t *testing.T, update bool) {
	t.Helper()
	data, err := os.ReadFile(s.File)
	if err != nil {
		t.Fatal(err)
	}
	head, rest, begins := strings.Cut(string(data), s.After)
	end := len(rest)
	if s.Before != "" {
		end = strings.Index(rest, s.Before)
	}
	switch {
	case !begins || end < 0:
		t.Fatalf("%s has no section between %q and %q", s.File, s.After, s.Before)
	case rest[:end] == s.Text:
	case !update:
		t.Errorf("%s is out of date: run go test -run %s -update in this package", s.File, t.Name())
	default:
		if err := os.WriteFile(s.File, []byte(head+s.After+s.Text+rest[end:]), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}
