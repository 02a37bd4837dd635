package webui

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/chromedp/chromedp"
)

const (
	fleetOn = "[supervisord]\nfleet=true\n"
	mailSet = "[program:mail]\ncommand=/bin/cat\nstartsecs=0\n"
	// gatedSet is RUNNING on a node when the test has made the file "open" there.
	gatedSet  = "[program:gated]\ncommand=/bin/cat\nready_check=test -e %(here)s/open\n"
	brokenSet = "[program:mail]\ncommand=/bin/sh -c \"echo '<b>no</b> database' >&2 && exit 3\"\nstartretries=0\n"
)

// apply begins supervisorctl apply with a set of one file, and returns the function that waits for its exit status.
func (h *host) apply(login []string, text string, args ...string) (ends func(status int)) {
	t, dir := h.w.t, h.w.t.TempDir()
	h.w.must(os.WriteFile(filepath.Join(dir, "programs.conf"), []byte(text), 0o600))
	cmd := exec.CommandContext(t.Context(), filepath.Join(filepath.Dir(*daemon), "supervisorctl"),
		slices.Concat([]string{"-c", h.Path("conf"), "-s", "http://" + h.id}, login, []string{"apply", "--yes", "--soak", "0"}, args, []string{dir})...)
	output := make(chan []byte, 1)
	go func() {
		out, _ := cmd.CombinedOutput() // the status tells
		output <- out
	}()
	return func(status int) {
		t.Helper()
		if out := <-output; cmd.ProcessState.ExitCode() != status {
			t.Fatalf("apply ends with %v: %s", cmd.ProcessState, out)
		}
	}
}

// inSet is an expression for the element of a selector that has a text, in the section of a set.
func inSet(name, css, text string) string {
	return fmt.Sprintf("T.find(%s, %s)", quote("section[aria-label='Set "+name+"'] "+css), quote(text))
}

// setOf is an expression for the number of the set that a node has.
func setOf(name, node string) string { return inSet(name, "tr", node) + ".cells[1].innerText" }

// TestSets watches the roll-outs through node_a. They are asked of node_b and begin there.
func TestSets(t *testing.T) {
	b, w := newBrowser(t), newWorld(t, 2, fleetOn)
	w.operating(w.nodes...)
	a, first := w.nodes[0], w.nodes[1]
	tb := b.open(t, a.site+"ui/")
	tb.until("without a set, nothing is shown or asked", `!T.find('#nav a', 'Sets') && !performance.getEntriesByType('resource').some((r) => r.name.includes('ops/fleet'))`)

	ends := first.apply(nil, gatedSet, "--set", "edge", "--first", first.name)
	tb.until("the map names the roll-out", `T.find('main .note', 'now on node_b')`)
	tb.click("#nav a", "Sets")
	tb.until("the first node changes", inSet("edge", ".turns li", "node_b")+".innerText.includes('changing') && "+setOf("edge", "node_a")+" === '–'")
	w.must(os.WriteFile(first.Path("open"), nil, 0o600))
	tb.until("the second node changes", inSet("edge", ".turns li", "node_b")+".innerText.includes('passed') && "+inSet("edge", ".facts", "now on node_a"))
	w.must(os.WriteFile(a.Path("open"), nil, 0o600))
	ends(0)
	tb.until("it is done", inSet("edge", ".facts", "done")+" && "+setOf("edge", "node_a")+" === '1' && /^[0-9a-f]{8}$/.test(T.text('main td code')) && !"+inSet("main", "h2", ""))

	first.apply(nil, mailSet)(0)
	first.apply(nil, brokenSet, "--first", first.name)(1)
	tb.until("it has gone back", inSet("main", ".facts", "rolled back")+" && "+inSet("main", ".facts", "failed on node_b")+" && "+setOf("main", "node_b")+" === '1'")
	tb.until("the cause is text", inSet("main", ".note", "<b>no</b> database")+" && !T.find('.rollout :is(.note, .tail) b')")

	w.must(os.WriteFile(first.Path("pid.state/sets/main/in-use"), []byte("0\n"), 0o600))
	tb.visit(a.site + "ui/sets")
	tb.until("a node differs", inSet("main", "tr.iswarn", "names set 0 instead of 1")+" && "+inSet("main", "h2", "differs on 1 of 2")+" && "+inSet("edge", ".facts", "done"))
	tb.until("the nodes agree on the other set", inSet("edge", "h2", "set 1 on 2 nodes"))
	tb.usable("sets")
	tb.pictures("sets")
	tb.do(chromedp.EmulateViewport(390, 844))
	first.Kill()
	tb.until("a lost node differs", inSet("edge", "tr.iswarn", "it does not respond"))
	tb.calm()
}

func TestSetsAlone(t *testing.T) {
	b, w := newBrowser(t), newWorld(t, 0, editingOn+fleetOn+"[user:max]\npassword=pw\nrole=operate\nprograms=mail\n")
	h, ada, limited := w.nodes[0], b.tab(t), b.tab(t)
	h.answers()
	ada.as("ada")
	ada.visit(h.site + "ui/sets")
	ada.until("there is no set", `T.find('main .empty', 'No set was applied')`)
	h.apply([]string{"-u", "ada", "-p", "pw"}, "[program:mail]\ncommand=/bin/cat\nautostart=false\n", "--set", "shop")(0)
	ada.until("it names the user", inSet("shop", ".facts", "done")+" && "+inSet("shop", ".facts", "by ada")+" && "+inSet("shop", "td", "ada"))

	ada.click("#nav a", "Overview")
	ada.until("an apply is counted apart", `T.find('.totals', '1 apply') && T.find('.totals', '0 deploys')`)
	ada.click("#nav a", "History")
	ada.until("an apply is no deploy", `T.find('.apply summary .st', 'apply') && !T.find('.deploy')`)

	ada.visit(h.site + "ui/processes/mail/mail?tab=config")
	ada.until("the editor names the set", `T.find('.source', '[program:mail]') && T.find('main .note', 'belongs to the set shop') && !T.find('main button', 'Edit')`)
	ada.calm()

	limited.as("max")
	limited.visit(h.site + "ui/sets")
	limited.until("a user of some programs sees no set and no error", `T.find('main .empty', 'all programs') && !T.find('#nav a', 'Sets') && !T.find('[role=alert]')`)
	limited.calm()
}
