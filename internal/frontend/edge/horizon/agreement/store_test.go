package agreement

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/supervisor/supervisortest"
	"github.com/supvisors/supvisors/rest/agent"
)

// lived is a script that leaves one ended agreement and one open agreement.
const lived = "order web:a request; start web:a; wait 1s; up web:a; stop web:a; exit web:a 0; wait 1s; order job:serve request; start job:serve"

// reboot simulates a restart of the daemon with the existing files.
func (w *world) reboot() {
	w.t.Helper()
	w.boot(0)
	w.run()
	synctest.Wait()
}

func TestReopen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.do(lived)
		before, instances := w.history.Agreements(), w.history.Instances()
		w.close()
		time.Sleep(10 * time.Second)
		w.reboot()
		after := w.history.Agreements()
		wantLines(t, "agreements", w.agreements(), []string{
			"web [a] n2 start_application: 0 0 0 1 1; 1 1 1: 105 user requested",
			"job [serve] n2 start_application: 2 2 2 - -; 12 - -: 208 node heartbeat"})
		if after[0].ID != before[1].ID || after[1].ID != before[0].ID || after[0].ForceTerminated != 0 ||
			after[1].ForceTerminated != seconds(time.Now()) {
			t.Errorf("got %+v", after)
		}
		if after[1].Deployment["serve"].Environment["NAME"] != "serve" || after[1].Proposal.Load != 10 {
			t.Errorf("got %+v", after[1])
		}
		got := w.history.Instances()
		if len(got) != 1 || got[0].ID != instances[1].ID || len(got[0].Containers) != 1 ||
			!got[0].Containers[0].Since.Equal(instances[1].Containers[0].Since) {
			t.Errorf("got %+v, want the last of %+v", got, instances)
		}
		w.close()
		time.Sleep(10 * time.Second)
		w.reboot() // Closed agreements do not change.
		if again := w.history.Agreements(); len(again) != 2 || again[1].ForceTerminated != after[1].ForceTerminated {
			t.Errorf("got %+v", again)
		}
		w.close()
	})
}

// An agreement continues if its application keeps running during an upgrade of the daemon.
func TestOutlived(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		synctest.Wait()
		w.do("order web:a request; start web:a; wait 1s; up web:a; order job:serve request; start job:serve; wait 1s; up job:serve")
		before, machines := w.agreements(), w.machines
		id, _ := w.history.Agreement("web")
		w.close()
		w.doAtOnce("stop job:serve; exit job:serve 0")
		w.boot(0)
		w.machines = machines
		w.run()
		synctest.Wait()
		if after, _ := w.history.Agreement("web"); after != id {
			t.Errorf("web ran by %s and runs by %s", id, after)
		}
		wantLines(t, "agreements", w.agreements(), []string{before[0], before[1] + "; 2 - -: 208 node heartbeat"})
		w.do("wait 1s; stop web:a; exit web:a 0")
		wantLines(t, "agreements at last", w.agreements(),
			[]string{before[0] + "; 3 3 3: 105 user requested", before[1] + "; 2 - -: 208 node heartbeat"})
		w.close()
	})
}

// Changes reach the disk within a second, even without Close.
func TestCrash(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.do(lived)
		time.Sleep(time.Second)
		synctest.Wait()
		crashed := t.TempDir()
		for _, name := range []string{"ledger.jsonl", "journal.jsonl", "journal.db.mark"} {
			data, err := os.ReadFile(filepath.Join(w.dir, name))
			if err == nil {
				err = os.WriteFile(filepath.Join(crashed, name), data, 0o600)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		w.close()
		w.dir = crashed
		w.reboot()
		wantLines(t, "agreements", w.agreements(), []string{
			"web [a] n2 start_application: 0 0 0 1 1; 1 1 1: 105 user requested",
			"job [serve] n2 start_application: 2 2 2 - -; 3 - -: 208 node heartbeat"})
		if codes := w.records(); codes[len(codes)-1] != "agreement_canceled" {
			t.Errorf("got %v", codes)
		}
		w.close()
	})
}

func TestDamagedFile(t *testing.T) {
	for _, c := range []struct {
		name   string
		change func([]byte) []byte
	}{
		{"garbage", func([]byte) []byte { return bytes.Repeat([]byte("garbage "), 5000) }},
		{"zeros", func(d []byte) []byte { clear(d); return d }},
		{"another database", func([]byte) []byte {
			return []byte("SQLite format 3\x00" + strings.Repeat("\x00\x01", 9000))
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				w.do(lived)
				w.records()
				w.close()
				path := filepath.Join(w.dir, "ledger.jsonl")
				data, err := os.ReadFile(path)
				if err == nil {
					err = os.WriteFile(path, c.change(data), 0o600)
				}
				if err != nil {
					t.Fatal(err)
				}
				w.reboot()
				kept, _ := filepath.Glob(path + ".damaged-*")
				if len(kept) != 1 || w.tell.Count("agreement history was damaged") != 1 || w.tell.Count(kept[0]) != 1 {
					t.Errorf("kept %v, told %s", kept, w.tell)
				}
				wantLines(t, "agreements", w.agreements(), nil)
				w.do("order web:b request")
				if codes := w.records(); !slices.Contains(codes, "database_error") {
					t.Errorf("got %v", codes)
				}
				w.close()
				w.reboot()
				if all := w.history.Agreements(); len(all) != 1 {
					t.Errorf("the new history is %+v", all)
				}
				w.close()
			})
		})
	}
}

// If the last line of an agreement is damaged, its previous line applies.
func TestUnreadableEntryIsDropped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.do(lived)
		w.close()
		path := filepath.Join(w.dir, "ledger.jsonl")
		data, err := os.ReadFile(path)
		if err == nil {
			err = os.WriteFile(path, bytes.Replace(data, []byte(`"Archived":true`), []byte(`"Archived":what`), 1),
				0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
		for reboot, dropped := range []int{1, 0} {
			w.reboot()
			if n := w.tell.Count("entries that cannot be read"); n != dropped || len(w.history.Agreements()) != 2 {
				t.Errorf("reboot %d: told %d times; %v", reboot, n, w.agreements())
			}
			w.close()
		}
	})
}

func TestLockedByAnother(t *testing.T) {
	w := newWorld(t)
	var told strings.Builder
	second := Open(w.config(slog.New(slog.NewTextHandler(&told, nil))))
	if !strings.Contains(told.String(), "kept in memory until the daemon ends") ||
		!strings.Contains(told.String(), "in use") {
		t.Fatalf("told: %s", &told)
	}
	if err := second.Close(); err != nil {
		t.Error(err)
	}
	w.close()
}

// A hanging disk blocks no caller.
func TestSlowDisk(t *testing.T) {
	w := newWorld(t)
	w.history.store.put("x", nil)
	answer, holds := make(chan struct{}), make(chan struct{})
	supervisortest.Until(t, "the first line", func() bool {
		for range w.history.store.file.Backward() {
			return true
		}
		return false
	})
	go w.history.store.file.Compact(func([]byte) bool { close(holds); <-answer; return false })
	<-holds
	for n := range 2 * queue {
		w.doAtOnce("order web:b request; start web:b; stop web:b; exit web:b 0")
		supervisortest.Until(t, "agreement", func() bool {
			all := w.history.Agreements()
			return len(all) == n+1 && all[n].Archived
		})
	}
	if w.tell.Count("missed") > 0 {
		t.Errorf("told %s", w.tell)
	}
	close(answer)
	w.close()
	w.boot(0)
	if n := len(w.history.Agreements()); n != 2*queue {
		t.Errorf("%d agreements are on disk", n)
	}
	w.close()
}

// A failed write is logged once, and retried together with later changes.
func TestFailingWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.history.store.put("agreement/100", math.NaN()) // JSON cannot encode NaN.
		w.do("order web:a request; wait 5s")
		if w.tell.Count("cannot be written") != 1 || w.tell.Count("is written again") != 0 {
			t.Errorf("told %s", w.tell)
		}
		w.history.store.put("agreement/100", nil)
		w.do("wait 5s")
		if w.tell.Count("cannot be written") != 1 || w.tell.Count("is written again") != 1 {
			t.Errorf("told %s", w.tell)
		}
		w.close()
		w.reboot()
		if n := len(w.history.Agreements()); n != 1 {
			t.Errorf("%d agreements", n)
		}
		w.close()
	})
}

func TestBounds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.stop()
		for n := range maxAgreements + 50 {
			id := fmt.Sprint(n)
			w.history.archiveAgreement(&agent.Agreement{ID: id, Archived: true, Terminated: agent.Seconds(n + 1)})
			w.history.archiveInstance(&agent.Instance{ID: id, Archived: true})
		}
		w.history.publish()
		check := func(when string) {
			t.Helper()
			agreements, instances := w.history.Agreements(), w.history.Instances()
			if len(agreements) != maxAgreements || agreements[0].ID != "50" || len(instances) != maxInstances ||
				instances[0].ID != "950" {
				t.Errorf("%s: %d agreements, %d instances", when, len(agreements), len(instances))
			}
		}
		check("at once")
		w.close()
		w.reboot()
		check("after a restart")
		// Simulate a file with more entries than the limit.
		for _, a := range w.history.draft.archived[:10] {
			w.history.store.put(agreementKey+"more "+a.ID, a)
		}
		w.close()
		w.reboot()
		if n := len(w.history.Agreements()); n != maxAgreements {
			t.Errorf("%d agreements", n)
		}
		w.close()
	})
}

// TestTakenOver checks that files of earlier releases can be opened and extended.
func TestTakenOver(t *testing.T) {
	for _, release := range []string{"03eda14", "acf45e1"} {
		t.Run(release, func(t *testing.T) {
			packed, err := os.Open(filepath.Join("testdata", "ledger-"+release+".db.gz"))
			if err != nil {
				t.Fatal(err)
			}
			defer packed.Close()
			from, err := gzip.NewReader(packed)
			if err != nil {
				t.Fatal(err)
			}
			data, err := io.ReadAll(from)
			if err != nil {
				t.Fatal(err)
			}
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				w.close()
				database := filepath.Join(w.dir, "ledger.db")
				if err := errors.Join(os.Remove(filepath.Join(w.dir, "ledger.jsonl")),
					os.WriteFile(database, data, 0o600)); err != nil {
					t.Fatal(err)
				}
				w.boot(0) // This start fails.
				w.close()
				for range 2 {
					w.reboot()
					agreements, instances := w.history.Agreements(), w.history.Instances()
					if len(agreements) != 6 || len(instances) != 6 || agreements[0].Workload.URL != "bad" ||
						instances[0].Application.Name != "bad" {
						t.Errorf("agreements: %v, instances: %v", w.agreements(), instances)
					}
					if _, err := os.Stat(database); err == nil {
						t.Error("the database is still there")
					}
					w.close()
				}
			})
		})
	}
}
