package enroll

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/node/certs"
)

// Folder keeps files over restarts: *journal.Folder. A file that does not exist is an error that is [fs.ErrNotExist].
type Folder interface {
	Path(name string) string
	Read(name string, check func([]byte) error) ([]byte, error)
	Write(name string, data []byte) error
	Load(name string, into any) error
	Save(name string, from any) error
}

// tokensFile keeps the join tokens that this node has given.
const tokensFile = "join-tokens.json"

type keptTokens struct {
	Tokens certs.Tokens `json:"tokens"`
}

// Keeper is the identity of a node that runs. Its methods may be called from any goroutine.
type Keeper struct {
	// Node is the certificate of this node, and how it knows others.
	Node *certs.Node

	folder  Folder
	log     *slog.Logger
	changed func(certs.Shared)
	shared  atomic.Pointer[certs.Shared]
	news    chan struct{} // holds a token when others are to be told
	turning chan struct{} // holds a token while the secret is changed
	clock   chan struct{} // holds a token when the wall clock was set
	run     string        // names this run of the node to itself

	// set by Begin
	me      atomic.Pointer[certs.Member] // Move changes its address
	running func(identifier string) bool

	claiming  sync.Mutex                   // one claim at a time; see claim
	contested time.Time                    // since when others refuse the place of this node
	displaced chan struct{}                // holds a token when others know the key under another name or address
	copyOf    atomic.Pointer[certs.Member] // the node that this host is a copy of, nil for none

	mu     sync.Mutex        // one change at a time
	copies map[string]copied // by identifier
}

// Open reads the identity of a node. The error is [fs.ErrNotExist] when it has none. A certificate that has ended is renewed here where that is possible.
func Open(folder Folder, logger *slog.Logger) (*Keeper, error) {
	files := map[string][]byte{}
	for _, name := range []string{certs.AuthorityCert, certs.NodeCert, certs.NodeKey} {
		data, err := folder.Read(name, certs.CheckPEM)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		files[name] = data
	}
	var s certs.Shared
	if err := folder.Load(certs.SharedFile, &s); err != nil {
		return nil, err
	}
	node, err := certs.NewNode(files[certs.AuthorityCert], files[certs.NodeCert], files[certs.NodeKey])
	if err != nil {
		return nil, err
	}
	k := &Keeper{Node: node, folder: folder, log: logger, changed: func(certs.Shared) {}, news: make(chan struct{}, 1),
		turning: make(chan struct{}, 1), clock: make(chan struct{}, 1),
		displaced: make(chan struct{}, 1), run: rand.Text(), running: func(string) bool { return false }, copies: map[string]copied{}}
	k.shared.Store(&s)
	node.Revoked = func(key string) bool {
		_, revoked := k.Shared().Revoked[key]
		return revoked
	}
	if k.renewalDue() {
		k.renewHere()
	}
	return k, nil
}

// Shared returns what this node knows of its cluster.
func (k *Keeper) Shared() certs.Shared { return *k.shared.Load() }

// Begin sets the identity of this node. The Keeper calls changed with the present state, and after each change. changed may ask the Keeper whether the node
// is refused, and must not wait. running tells whether this node sees the one with an identifier.
func (k *Keeper) Begin(self certs.Member, running func(identifier string) bool, changed func(certs.Shared)) {
	k.mu.Lock()
	defer k.mu.Unlock()
	_, none := certs.OpenAuthority(k.folder.Path(""))
	self.Authority = none == nil
	s := k.Shared()
	known, there := s.Nodes[k.Node.Key()]
	self.Checked, self.Joined = !there || known.Checked || k.Node.Names(self), known.Joined
	self.Removed = known.Removed
	k.me.Store(&self)
	k.running, k.changed = running, changed
	if k.Refused() == nil && !k.wasCopy() && (!there || known.SamePlace(self)) { // else see claim
		if self.Change = known.Change; self != known {
			self.Change++
			k.store(s.With(k.Node.Key(), self))
			return
		}
	}
	changed(s)
}

// Move tells that this node is reached at another address than before.
func (k *Keeper) Move(address string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	self := k.self()
	self.Address = address
	k.me.Store(&self)
	k.claimAgain()
}

// self is this node as it wants to be known; nothing before Begin.
func (k *Keeper) self() (self certs.Member) {
	if me := k.me.Load(); me != nil {
		self = *me
	}
	return self
}

// claimAgain has the node claim its place, which others know to be elsewhere.
func (k *Keeper) claimAgain() {
	select {
	case k.displaced <- struct{}{}:
	default:
	}
}

// change makes something else what is known; the caller holds mu.
func (k *Keeper) store(s certs.Shared) {
	k.shared.Store(&s)
	if err := k.folder.Save(certs.SharedFile, s); err != nil {
		k.log.Error("what is known of the nodes is not kept", "error", err)
	}
	k.changed(s)
}

// learn takes in what another node knows, and reports whether it was news.
func (k *Keeper) learn(other certs.Shared) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	merged, more := k.Shared().Merge(k.withoutCopies(other))
	if more {
		k.store(merged)
	}
	if known, there := merged.Nodes[k.Node.Key()]; there && !known.SamePlace(k.self()) {
		k.claimAgain()
	}
	return more
}

// update changes what is known, unless f has an error.
func (k *Keeper) update(f func(certs.Shared) (certs.Shared, error)) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	s, err := f(k.Shared())
	if err == nil {
		k.store(s)
	}
	return err
}

// JoinToken returns a token with which so many hosts can join until its time is over. The error is
// identity.ErrNoAuthority when this node cannot sign; it tells which nodes can.
func (k *Keeper) JoinToken(expires time.Duration, uses int) (string, error) {
	if _, err := certs.OpenAuthority(k.folder.Path("")); err != nil {
		if errors.Is(err, certs.ErrNoAuthority) {
			err = fmt.Errorf("%w%s", err, k.whoSigns())
		}
		return "", err
	}
	now := time.Now()
	secret := ""
	err := k.withTokens(func(t certs.Tokens) (err error) {
		secret, err = t.Add(certs.Grant{Until: now.Add(expires), Uses: uses}, now)
		return err
	})
	return certs.Token{Address: k.self().Address, CA: k.Node.Fingerprint(), Secret: secret}.String(), err
}

func (k *Keeper) whoSigns() string {
	for _, m := range k.Shared().Nodes {
		if m.Authority && m.Identifier != k.self().Identifier {
			return ": ask " + m.Nick
		}
	}
	return ""
}

// withTokens changes the join tokens of this node.
func (k *Keeper) withTokens(f func(certs.Tokens) error) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	kept := keptTokens{certs.Tokens{}}
	if err := k.folder.Load(tokensFile, &kept); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if kept.Tokens == nil {
		kept.Tokens = certs.Tokens{}
	}
	if err := f(kept.Tokens); err != nil {
		return err
	}
	return k.folder.Save(tokensFile, kept)
}

// Run renews the certificate in time, and tells others what this node has learned, until ctx ends.
func (k *Keeper) Run(ctx context.Context) {
	var work sync.WaitGroup
	work.Go(func() { k.passOn(ctx) })
	work.Go(func() { k.settle(ctx) })
	k.renew(ctx)
	work.Wait()
}

// message is what nodes tell each other. Members may be added to it.
type message struct {
	Shared      *certs.Shared `json:"shared,omitempty"`
	Request     string        `json:"request,omitempty"`     // for a certificate
	Certificate string        `json:"certificate,omitempty"` // the answer to it
	Run         string        `json:"run,omitempty"`         // of the caller, which asks for that of the node; the answer has nothing else
	Copy        *certs.Member `json:"copy,omitempty"`        // the caller, which is a copy of another host
}

func (m *message) read(data []byte) error {
	err := json.Unmarshal(data, m)
	if err == nil && m.Shared != nil {
		err = m.Shared.Check()
	}
	return err
}
