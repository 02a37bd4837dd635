package main

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestSelectSavedTests(t *testing.T) {
	file := filepath.Join(t.TempDir(), "skipped")
	saved := []test{{pkg: "rpc", name: "TestB/one"}, {pkg: "rpc", name: "TestB/two"}, {pkg: "rest", name: "TestA"}}
	for _, run := range [][]test{saved[:2], saved[2:]} {
		if err := appendTests(file, run); err != nil {
			t.Fatal(err)
		}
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
