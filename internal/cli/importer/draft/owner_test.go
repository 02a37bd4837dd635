package draft

import (
	"os"
	"strconv"
	"strings"
	"testing"
)

func TestOwnerFromEvidence(t *testing.T) {
	const root, alice, bob, unknown = 0, 1, 2, 54321 // Every Linux system has accounts for the uids 1 and 2.
	for _, c := range []struct {
		name               string
		file, caller, sudo int
		want               int
		wantDoubt          bool
	}{
		{name: "a user imports their file", file: alice, caller: alice, sudo: noUID, want: alice},
		{name: "root imports a user's file", file: alice, caller: root, sudo: noUID, want: alice},
		{name: "a user's file under sudo", file: alice, caller: root, sudo: bob, want: alice},
		{name: "root imports root's file", file: root, caller: root, sudo: noUID, want: root},
		{name: "root calls sudo", file: root, caller: root, sudo: root, want: root},
		{name: "a user's pipe", file: noUID, caller: alice, sudo: noUID, want: alice},
		{name: "a pipe under sudo -u", file: noUID, caller: alice, sudo: bob, want: alice},
		{name: "a pipe under sudo", file: noUID, caller: root, sudo: bob, want: bob, wantDoubt: true},
		{name: "root's file under sudo", file: root, caller: root, sudo: bob, want: bob, wantDoubt: true},
		{name: "a user imports root's file", file: root, caller: alice, sudo: noUID, want: alice, wantDoubt: true},
		{name: "a user imports another's file", file: bob, caller: alice, sudo: noUID, want: bob, wantDoubt: true},
		{name: "an owner without an account", file: unknown, caller: root, sudo: noUID, want: root, wantDoubt: true},
	} {
		got := ownerEvidence{fileUID: c.file, callerUID: c.caller, sudoUID: c.sudo}.owner()
		if got.Account.Uid != strconv.Itoa(c.want) || (got.Doubt != "") != c.wantDoubt {
			t.Errorf("%s: got uid %s and doubt %q, want uid %d and doubt %t", c.name, got.Account.Uid, got.Doubt,
				c.want, c.wantDoubt)
		}
	}
}

func TestRunAsCallerOfSudo(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("needs root")
	}
	nobody := LookupUser("nobody")
	t.Setenv("SUDO_UID", nobody.Uid)
	translation := NewTranslation()
	p := translation.NewProgram("web", os.DevNull, nil)
	p.Set("command", "/bin/true")
	translation.RunAsOwner(p, Source{Path: os.DevNull}.Owner())
	if err := translation.Finish(); err != nil {
		t.Fatal(err)
	}
	got := translation.Render()
	if !strings.Contains(got, "\n; differs: user=nobody: ") || !strings.Contains(got, "\nuser=nobody\n") {
		t.Errorf("want user=nobody with a note in\n%s", got)
	}
}
