package main

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestSelectSavedTests(t *testing.T) {
	file := filepath.Join(t.TempDir(), "skipped")
	r := report{skipped: map[string][]test{
		"needs root":                {{pkg: "rpc", name: "TestB/one"}, {pkg: "rpc", name: "TestB/two"}},
		"for make test-system":      {{pkg: "rest", name: "TestA"}},
		"for make nightly ONLY=sim": {{pkg: "rules", name: "TestC"}},
	}}
	if err := writeTests(file, r.skippedForSystemRun()); err != nil {
		t.Fatal(err)
	}
	tests, err := readTests(file)
	if err != nil {
		t.Fatal(err)
	}
	pattern, folders := selectTests(tests)
	if want := "^(TestA|TestB)$"; pattern != want {
		t.Errorf("got the pattern %q, want %q", pattern, want)
	}
	if want := []string{"./rest", "./rpc"}; !slices.Equal(folders, want) {
		t.Errorf("got the folders %q, want %q", folders, want)
	}
}

func TestReadTestsRejectsOtherFiles(t *testing.T) {
	file := filepath.Join(t.TempDir(), "skipped")
	if err := os.WriteFile(file, []byte("TestA\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	if tests, err := readTests(file); err == nil {
		t.Errorf("got %v, want an error", tests)
	}
}
