package node

import (
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

func runStandalone(t *testing.T, cfg Config) *Node {
	t.Helper()
	cfg.Core = cluster.Config{
		Self:         "alone",
		Instances:    []cluster.Identity{{Identifier: "alone", Nick: "alone"}},
		Sync:         cluster.SyncOptions{rules.SyncStrict: true},
		IsStandalone: true,
	}
	cfg.Local = &fakeLocal{}
	cfg.Logger = slog.New(slog.DiscardHandler)
	cfg.SaveTerm = func(uint64) error { return nil }
	n, err := New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	go n.Run(t.Context())
	t.Cleanup(func() { <-n.done })
	return n
}

func TestStandaloneIsDormantWithoutReplicas(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := runStandalone(t, Config{Started: make(chan struct{})})
		n.SetReplicaPlans(nil)
		n.Changed(LocalProcess{Spec: &process.Spec{}})
		n.Removed(process.ParseNamespec("plain"))
		time.Sleep(time.Minute)
		if queued := n.inbox.drain(); !n.LastTick().IsZero() || len(queued) > 0 {
			t.Errorf("the node has ticked at %v, and has queued %v", n.LastTick(), queued)
		}
		n.ProgramChanged(process.ReplicatedProgram{Group: "shop", Program: "web"})
		synctest.Wait()
		if v := n.View(); v.Master() == nil || len(v.Programs) != 1 || !v.Programs[0].Definition.IsOutdated {
			t.Errorf("want a Master, and a program that is outdated until the daemon has started: %+v", v)
		}
	})
}

func TestUpgradeAmidWriteOfSettings(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		old := runStandalone(t, Config{SaveSettings: func(settings.File) error {
			<-t.Context().Done()
			return nil
		}})
		record := settings.Record{Key: settings.Key{Application: "shop", Kind: settings.Count, Name: "web"}, Value: "2"}
		reply := make(chan error)
		go func() {
			_, err := old.Ask(t.Context(), cluster.ChangeSettings{Records: []settings.Record{record}})
			reply <- err
		}()
		synctest.Wait()
		saved, err := old.Freeze(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if <-reply == nil {
			t.Error("the request has succeeded although its record is not on disk")
		}
		var written []settings.Record
		runStandalone(t, Config{Saved: &saved, SaveSettings: func(file settings.File) error {
			written = file.Records
			return nil
		}})
		synctest.Wait()
		if len(written) != 1 || written[0].Value != record.Value {
			t.Errorf("the new binary has written %+v", written)
		}
	})
}
