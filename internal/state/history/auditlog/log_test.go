package auditlog

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/internal/state/history/auditchain"
)

// opened wraps a Log under test and collects its seals.
type opened struct {
	*Log
	t     *testing.T
	known auditchain.Known
	seals []auditchain.Seal // The Log's mutex guards seals.
}

func open(t *testing.T, dir string, maxBytes int64) *opened {
	t.Helper()
	key, err := OpenKey(filepath.Join(dir, "node.key"))
	if err != nil {
		t.Fatal(err)
	}
	o := &opened{t: t, known: auditchain.Known{Keys: []string{key.Public}}}
	o.Log, err = Open(Options{
		Path:     filepath.Join(dir, "audit.jsonl"),
		MaxBytes: maxBytes,
		Backups:  2,
		Node:     "box",
		Key:      key,
		Log:      slog.New(slog.DiscardHandler),
		OnSeal:   func(s auditchain.Seal, first int) { o.seals, o.known.First = append(o.seals, s), first },
	})
	if err != nil {
		t.Fatal(err)
	}
	return o
}

func (o *opened) acts(n int) {
	for i := range n {
		o.Add(New(history.Record{
			Time: history.FormatTime(time.Now()),
			Node: "box",
			Kind: history.Command,
			User: "<b>&\x1b",
			Text: fmt.Sprint(i),
		}, json.RawMessage(`["web"]`)))
	}
}

// sealed returns the seals reported so far.
func (o *opened) sealed() []auditchain.Seal {
	// The seal callback runs with this mutex held.
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Clone(o.seals)
}

func (o *opened) export() []string {
	o.t.Helper()
	var out bytes.Buffer
	if err := o.Export(&out, "", ""); err != nil {
		o.t.Fatal(err)
	}
	return strings.Split(strings.TrimSuffix(out.String(), "\n"), "\n")
}

func problems(t *testing.T, lines []string, known auditchain.Known) (found []string) {
	t.Helper()
	if err := auditchain.Verify(strings.NewReader(strings.Join(lines, "\r\n")+"\r\n"), known,
		func(p auditchain.Problem) { found = append(found, p.String()) }); err != nil {
		t.Fatal(err)
	}
	return found
}

// rechain recomputes the Prev hash of each line, starting at the index from.
func rechain(t *testing.T, lines []string, from int) []string {
	t.Helper()
	for i := from; i < len(lines); i++ {
		var r auditchain.Record
		if err := json.Unmarshal([]byte(lines[i]), &r); err != nil {
			t.Fatal(err)
		}
		r.Prev = auditchain.HashLine([]byte(lines[i-1]))
		line, err := r.Line()
		if err != nil {
			t.Fatal(err)
		}
		lines[i] = strings.TrimSuffix(string(line), "\n")
	}
	return lines
}

func TestVerify(t *testing.T) {
	o := open(t, t.TempDir(), 0)
	o.acts(4)
	o.export() // The export appends a seal as line 5.
	o.acts(4)
	whole := o.export() // The log has 10 lines after this export.
	if err := o.Close(); err != nil {
		t.Fatal(err)
	}
	change := func(i int, old, new string) func([]string) []string {
		return func(l []string) []string {
			l[i] = strings.Replace(l[i], old, new, 1)
			return l
		}
	}
	for name, test := range map[string]struct {
		with func([]string) []string
		want string
	}{
		"as it is": {func(l []string) []string { return l }, ""},
		"a part":   {func(l []string) []string { return l[5:] }, ""},
		"a text":   {change(2, `"web"`, `"shop"`), "changed 3"},
		"two texts": {func(l []string) []string {
			return change(7, "web", "shop")(change(2, "web", "shop")(l))
		}, "changed 3, changed 8"},
		"a number":       {change(2, `"id":3`, `"id":7`), "changed 3"},
		"a seal":         {change(4, `"box"`, `"cat"`), "changed 5"},
		"the last seal":  {change(9, `"box"`, `"cat"`), "changed 10"},
		"the text of it": {change(9, "sealed", "opened"), "changed 10"},
		"no JSON":        {change(2, "{", ""), "changed 3"},
		"a line away":    {func(l []string) []string { return slices.Delete(l, 2, 3) }, "missing 3"},
		"three lines away": {func(l []string) []string { return slices.Delete(l, 2, 5) },
			"missing 3, missing 4, missing 5"},
		"a line twice": {func(l []string) []string { return slices.Insert(l, 3, l[2]) }, "extra 3"},
		"the end away": {func(l []string) []string { return l[:7] }, "missing 8"},
		"a new chain": {func(l []string) []string {
			return rechain(t, change(6, "web", "shop")(l), 7)
		}, "changed 10"},
		"a line of another": {func(l []string) []string {
			return rechain(t, slices.Insert(l, 7, strings.Replace(l[6], `"id":7`, `"id":8`, 1)), 7)
		}, "changed 9, changed 10, changed 11"},
	} {
		if got := strings.Join(problems(t, test.with(slices.Clone(whole)), auditchain.Known{Keys: o.known.Keys}),
			", "); got != test.want {
			t.Errorf("%s: %q, wanted %q", name, got, test.want)
		}
	}
	if got := problems(t, whole, auditchain.Known{Keys: o.known.Keys, Seals: []auditchain.Seal{{ID: 12}}}); got != nil {
		t.Errorf("an old part, while others have newer seals: %q", got)
	}
	if got := problems(t, whole, auditchain.Known{Keys: []string{"other"}}); !slices.Equal(got,
		[]string{"changed 5", "changed 10"}) {
		t.Errorf("signed by somebody else: %q", got)
	}
	if got := problems(t, whole[1:], o.known); !slices.Equal(got, []string{"missing 1"}) {
		t.Errorf("without its beginning: %q", got)
	}
	if got := problems(t, whole, auditchain.Known{
		Keys:  o.known.Keys,
		First: 1,
		Seals: []auditchain.Seal{{ID: 5, Hash: "another"}, {ID: 12}},
	}); !slices.Equal(got, []string{"changed 5", "missing 12"}) {
		t.Errorf("others have kept another past: %q", got)
	}
}

// TestStandardTools verifies an audit log with standard command-line tools only.
func TestStandardTools(t *testing.T) {
	o := open(t, t.TempDir(), 0)
	o.acts(2)
	lines := o.export()
	var seal auditchain.Record
	if err := json.Unmarshal([]byte(lines[2]), &seal); err != nil {
		t.Fatal(err)
	}
	var args []string
	if err := json.Unmarshal(seal.Args, &args); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("sh", "-ec", `
test "$(printf %s "$LINE" | sha256sum)" = "$PREV  -"
printf %s "$KEY" | base64 -d > key.der
printf %s "$SIGNATURE" | base64 -d > signature
printf '%s %s %s %s' "$ID" "$TIME" "$NODE" "$PREV" > signed
openssl dgst -sha256 -verify key.der -keyform DER -signature signature signed`)
	cmd.Dir = t.TempDir()
	cmd.Env = append(os.Environ(), "LINE="+lines[1], "PREV="+seal.Prev, "SIGNATURE="+args[0], "KEY="+args[1],
		fmt.Sprint("ID=", seal.ID), "TIME="+seal.Time, "NODE="+seal.Node)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, out)
	}
}

func TestRotation(t *testing.T) {
	dir := t.TempDir()
	o := open(t, dir, 2000)
	o.acts(60)
	lines := o.export()
	if got := problems(t, lines, o.known); got != nil || o.known.First < 2 || len(lines) < 12 {
		t.Errorf("%d lines from %d on, %q", len(lines), o.known.First, got)
	}
	if err := o.Close(); err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(filepath.Join(dir, "audit.jsonl")); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("%v, %v", info.Mode(), err)
	}
	// Simulate a host crash that leaves a partial line.
	f, err := os.OpenFile(filepath.Join(dir, "audit.jsonl"), os.O_APPEND|os.O_WRONLY, 0)
	if err == nil {
		_, err = f.WriteString(`{"id":62,"ti`)
		f.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
	o = open(t, dir, 2000)
	o.acts(1)
	if got := problems(t, o.export(), o.known); got != nil {
		t.Errorf("after a restart: %q", got)
	}
}

// TestExportWhileWriting checks that an export is complete and ends with its seal despite concurrent writes and
// rotations.
func TestExportWhileWriting(t *testing.T) {
	o := open(t, t.TempDir(), 3000)
	o.acts(1)
	done := make(chan struct{})
	var writing sync.WaitGroup
	writing.Go(func() {
		for {
			select {
			case <-done:
				return
			default:
				o.acts(1)
			}
		}
	})
	for range 200 {
		if got := problems(t, o.export(), auditchain.Known{Keys: o.known.Keys}); got != nil {
			t.Errorf("%q", got)
			break
		}
	}
	close(done)
	writing.Wait()
	if err := o.Close(); err != nil {
		t.Error(err)
	}
}

// TestSealedAfterAMinute checks the automatic seal and the time range of an export.
func TestSealedAfterAMinute(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		o := open(t, dir, 0)
		o.acts(1)
		time.Sleep(sealDelay - time.Second)
		o.acts(1)
		if synctest.Wait(); len(o.sealed()) > 0 {
			t.Error("it is sealed too early")
		}
		time.Sleep(time.Second)
		if synctest.Wait(); len(o.sealed()) != 1 || o.sealed()[0].ID != 3 {
			t.Errorf("seals are %v", o.sealed())
		}
		time.Sleep(time.Hour)
		if synctest.Wait(); len(o.sealed()) != 1 {
			t.Error("nothing is sealed again")
		}
		o.acts(3)
		var out bytes.Buffer
		if err := o.Export(&out, "", history.FormatTime(time.Now().Add(-time.Minute))); err != nil ||
			strings.Count(out.String(), "\n") != 3 {
			t.Errorf("%v: %s", err, out.String())
		}
		if err := o.Close(); err != nil {
			t.Error(err)
		}
	})
}

// TestFullDisk checks that records stay queued until they can be written.
func TestFullDisk(t *testing.T) {
	dir := t.TempDir()
	o := open(t, dir, 0)
	o.acts(1)
	// Closing the file makes all writes fail.
	if err := o.file.Close(); err != nil {
		t.Fatal(err)
	}
	o.acts(maxPending + 5)
	if err := o.Export(&bytes.Buffer{}, "", ""); err == nil {
		t.Error("there is an export without what waits")
	}
	if err := o.file.Reopen(); err != nil {
		t.Fatal(err)
	}
	lines := o.export()
	if got := problems(t, lines, o.known); got != nil || len(lines) != maxPending+3 ||
		!strings.Contains(lines[len(lines)-2], "5 records are missing here") {
		t.Errorf("%d lines, %q, %s", len(lines), got, lines[len(lines)-2])
	}
}
