package config

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

// TestFingerprintIsStable pins the fingerprints that commit 6b3611c computes. A daemon with leftovers=keep adopts a
// running process only if the stored fingerprint matches, so a changed value makes an upgrade restart that process.
// Never regenerate the golden file: change the code until the values match again.
func TestFingerprintIsStable(t *testing.T) {
	cfg, err := Load("testdata/every_option.conf", Flags{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	var got strings.Builder
	for _, group := range cfg.Groups {
		for _, spec := range group.Specs {
			fmt.Fprintln(&got, spec.Namespec(), Fingerprint(spec))
		}
	}
	want, err := os.ReadFile("testdata/fingerprints.golden")
	if err != nil {
		t.Fatal(err)
	}
	if got.String() != string(want) {
		t.Errorf("the fingerprints have changed\ngot:\n%swant:\n%s", got.String(), want)
	}
}

// TestChangedSecretIsAChange checks that the masks of secret values do not make two configurations look the same.
func TestChangedSecretIsAChange(t *testing.T) {
	const program = daemon + "[program:p]\ncommand=/bin/cat\nenvironment=PASSWORD="
	before, after := mustLoad(t, program+"one\n"), mustLoad(t, program+"two\n")
	if got := Diff(before, after).Changed; len(got) != 1 {
		t.Errorf("changed groups: got %q, want [p]", got)
	}
	if got := Fingerprint(only(t, after)); got == Fingerprint(only(t, before)) {
		t.Errorf("got the fingerprint %s twice, want two different ones", got)
	}
}
