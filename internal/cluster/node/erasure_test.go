package node

import (
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/settings"
)

func TestEraseSecretsReportsTheWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var isFull atomic.Bool
		var written []settings.Record
		n := runStandalone(t, Config{SaveSettings: func(file settings.File) error {
			if isFull.Load() {
				return errors.New("the disk is full")
			}
			written = file.Records
			return nil
		}})
		record := settings.Record{Key: settings.Key{Application: "shop", Kind: settings.Secret, Name: "DB"}}
		if _, err := n.Ask(t.Context(), cluster.ChangeSettings{Records: []settings.Record{record}}); err != nil {
			t.Fatal(err)
		}
		isFull.Store(true)
		if err := n.EraseSecrets(t.Context(), nil); err == nil || len(written) != 1 {
			t.Errorf("on a full disk: got %v, and the disk has %+v", err, written)
		}
		isFull.Store(false)
		if err := n.EraseSecrets(t.Context(), nil); err != nil || len(written) != 0 {
			t.Errorf("got %v, and the disk has %+v", err, written)
		}
	})
}

// A write that begins while the erasure waits for another one must not count as a failure.
func TestEraseSecretsAwaitsFollowingWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var n *Node
		var changesLeft atomic.Int32
		n = runStandalone(t, Config{SaveSettings: func(settings.File) error {
			if left := changesLeft.Add(-1); left >= 0 {
				count := settings.Record{Key: settings.Key{Application: "shop", Kind: settings.Count, Name: "web"}}
				n.inbox.put(cluster.ClientRequest{Request: cluster.ChangeSettings{Records: []settings.Record{count}}})
			}
			return nil
		}})
		record := settings.Record{Key: settings.Key{Application: "shop", Kind: settings.Secret, Name: "DB"}}
		if _, err := n.Ask(t.Context(), cluster.ChangeSettings{Records: []settings.Record{record}}); err != nil {
			t.Fatal(err)
		}
		changesLeft.Store(2)
		if err := n.EraseSecrets(t.Context(), nil); err != nil {
			t.Error(err)
		}
	})
}

func TestAwaitSecretsUsesDriverOnlyWhenViewIsReady(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := runStandalone(t, Config{SaveSettings: func(settings.File) error { return nil }})
		hasSecret := func(v *cluster.View) bool { return len(v.Settings.List("shop", settings.Secret)) > 0 }
		result := make(chan error, 1)
		go func() { result <- n.AwaitSecrets(t.Context(), hasSecret) }()
		synctest.Wait()
		// The node is dormant, so a call for its driver would still be pending.
		select {
		case call := <-n.calls:
			call(t.Context())
			t.Fatal("a wait that cannot end yet has called the driver")
		case err := <-result:
			t.Fatalf("the wait has ended early: %v", err)
		default:
		}
		record := settings.Record{Key: settings.Key{Application: "shop", Kind: settings.Secret, Name: "DB"}}
		if _, err := n.Ask(t.Context(), cluster.ChangeSettings{Records: []settings.Record{record}}); err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(<-result, n.AwaitSecrets(t.Context(), nil)); err != nil {
			t.Error(err)
		}
	})
}

func TestExcludedNodeCannotJoin(t *testing.T) {
	refusal := errors.New("it was removed")
	n := &Node{cfg: Config{CheckJoin: func() error { return refusal }}}
	if err := n.checkJoin(t.Context(), JoinOptions{}); !errors.Is(err, refusal) {
		t.Errorf("got %v, want %v", err, refusal)
	}
}
