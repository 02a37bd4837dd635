package main

import (
	"fmt"
	"os"
	"slices"
	"strings"
)

// selectTests returns the -run pattern and the folders that make go test run the tests. For a subtest, it selects
// the whole top-level test.
func selectTests(tests []test) (pattern string, folders []string) {
	var names []string
	for _, t := range tests {
		name, _, _ := strings.Cut(t.name, "/")
		names = append(names, name)
		folders = append(folders, "./"+t.pkg)
	}
	slices.Sort(names)
	slices.Sort(folders)
	return "^(" + strings.Join(slices.Compact(names), "|") + ")$", slices.Compact(folders)
}

// writeTests replaces the file by one with a line "package name" for each test.
func writeTests(file string, tests []test) error {
	var text strings.Builder
	for _, t := range tests {
		fmt.Fprintln(&text, t.pkg, t.name)
	}
	return os.WriteFile(file, []byte(text.String()), 0o644)
}

// readTests reads a file that writeTests has written.
func readTests(file string) ([]test, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	var tests []test
	for line := range strings.Lines(string(text)) {
		fields := strings.Fields(line)
		if len(fields) != 2 {
			return nil, fmt.Errorf("%s: got the line %q, want a package and the name of a test", file, line)
		}
		tests = append(tests, test{pkg: fields[0], name: fields[1]})
	}
	return tests, nil
}
