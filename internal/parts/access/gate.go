// Package access decides which clients may use the node, on all nodes of a cluster.
package access

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/auth"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/rpc"
)

const (
	// tokensFile keeps the hashes of the tokens, and tokensPath is where peers tell theirs.
	tokensFile = "tokens.json"
	tokensPath = "/cluster/tokens"
	maxTokens  = 4 << 20
	// shareTimeout is how long a peer may take to learn of a token, and sharePatience how long who makes one waits for that.
	shareTimeout, sharePatience = 5 * time.Second, time.Second
)

type keptTokens struct {
	Tokens []auth.Token `json:"tokens"`
}

// Part knows the users, and shares the tokens with the other nodes.
type Part struct {
	base   *base.Base
	untold sync.Map // identifiers of peers that could not be told of tokens

	exposures exposures
}

// Open implements Part.
func (a *Part) Open(b *base.Base) error {
	a.base = b
	var kept keptTokens
	if err := b.State.Load(tokensFile, &kept); err != nil && !errors.Is(err, fs.ErrNotExist) {
		b.Log.Warn("tokens cannot be read: " + base.OneLine(err.Error()))
	}
	b.Gate = auth.NewGate(b.Acted)
	b.Gate.ProgramOf = a.programOf
	b.Gate.HasOpenPort = len(b.Config.PortsWithoutLogin()) > 0
	a.exposures.base = b
	b.AddProblems(a.exposures.problems)
	b.OnReread(a.exposures.logNew)
	b.Gate.Tokens = auth.NewTokens(kept.Tokens, func(all []auth.Token) error {
		b.State.Keep(tokensFile, keptTokens{all}) // what was revoked stays revoked
		return nil
	})
	b.OnTick(func(clockSet bool) {
		if clockSet {
			b.Gate.Tokens.ClockSet()
		}
	})
	if b.Config.Supvisors != nil {
		b.Gate.Tokens.Share = a.share
		b.Handle(tokensPath, base.Peer|base.Essential, http.HandlerFunc(a.take))
	}
	return nil
}

// Run tells each node that comes into the cluster of all tokens.
func (a *Part) Run(ctx context.Context) {
	a.exposures.logNew(a.base.Supervisor.Loaded())
	if a.base.Cluster == nil {
		return
	}
	a.base.Cluster.MeetNodes(ctx, func(i *cluster.InstanceView, fresh bool) {
		if _, untold := a.untold.LoadAndDelete(i.Identifier); fresh || untold {
			if all := a.base.Gate.Tokens.All(); len(all) > 0 {
				go a.tell(i.Identifier, all)
			}
		}
	})
}

// Close implements Part.
func (a *Part) Close() error { return nil }

// tell tells a peer of all tokens. It is told again when it could not be.
func (a *Part) tell(identifier string, all []auth.Token) {
	err := a.sendTokens(identifier, a.shareable(all))
	if status, ok := errors.AsType[*rpc.StatusError](err); ok && status.Code == http.StatusNotFound { // an earlier release
		return
	}
	if err != nil {
		a.base.Log.Warn("node does not know of the newest tokens yet", "node", identifier, "error", err)
		a.untold.Store(identifier, true)
	}
}

// sendTokens sends a list of any length to a peer, in requests that stay below maxTokens.
func (a *Part) sendTokens(identifier string, tokens []auth.Token) error {
	for _, batch := range auth.Batches(tokens) {
		ctx, cancel := context.WithTimeout(context.Background(), shareTimeout)
		err := a.base.Cluster.Tell(ctx, identifier, tokensPath, keptTokens{Tokens: batch})
		cancel()
		if err != nil {
			return err
		}
	}
	return nil
}

// shareable returns the tokens that the node may send to a peer or accept from one. A node that distrusts its peers
// exchanges only revocations, so that a stranger can neither add a token nor learn the names of the valid ones.
func (a *Part) shareable(all []auth.Token) []auth.Token {
	if !a.base.Gate.DistrustsPeers() {
		return all
	}
	return slices.DeleteFunc(slices.Clone(all), func(t auth.Token) bool { return t.Sum != "" })
}

// share tells all peers, and waits a moment for them.
func (a *Part) share(all []auth.Token) {
	view := a.base.Cluster.View()
	var asking sync.WaitGroup
	for _, i := range view.Instances {
		if i != view.Self && i.State == cluster.InstanceRunning {
			asking.Go(func() { a.tell(i.Identifier, all) })
		}
	}
	told := make(chan struct{})
	go func() {
		asking.Wait()
		close(told)
	}()
	select {
	case <-told:
	case <-time.After(sharePatience):
	}
}

// take takes those of a peer.
func (a *Part) take(w http.ResponseWriter, r *http.Request) {
	data, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxTokens))
	var got keptTokens
	if err == nil {
		err = json.Unmarshal(data, &got)
	}
	if err == nil {
		err = a.base.Gate.Tokens.Merge(a.shareable(got.Tokens))
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	w.WriteHeader(http.StatusNoContent)
}
