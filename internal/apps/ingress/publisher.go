package ingress

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"errors"
	"io/fs"
	"reflect"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// keyFile is the state file with the key of this node's ingress. The key outlives the daemon, because the ingress does.
const keyFile = "ingress-key.json"

// storedKey is the content of keyFile.
type storedKey struct {
	Seed []byte `json:"seed"`
}

// Check lets the state folder recognize a damaged file.
func (k *storedKey) Check() error {
	if len(k.Seed) != ed25519.SeedSize {
		return errors.New("the saved key of the ingress is damaged: the seed of the key has the wrong length")
	}
	return nil
}

// publisher publishes the cluster.IngressReport of this node. Only saveNewKey may run beside its other methods.
type publisher struct {
	deps *Deps
	// key is nil until a node of a cluster gets its first domain.
	key    ed25519.PrivateKey
	report cluster.IngressReport
	// https and behindCut go into the next report.
	https     cluster.HTTPSReport
	behindCut []process.Namespec
	// unsaved passes a new key to saveNewKey. It has room for one.
	unsaved chan storedKey
}

// loadKey reads the stored key, if there is one.
func (p *publisher) loadKey() {
	if p.deps.Cluster == nil {
		return
	}
	var stored storedKey
	switch err := p.deps.State.Load(keyFile, &stored); {
	case err == nil:
		p.key = ed25519.NewKeyFromSeed(stored.Seed)
	case !errors.Is(err, fs.ErrNotExist):
		p.deps.Log.Warn("the key of the ingress cannot be read, so it gets a new one", "error", err)
	}
}

// ensureKey creates the key if the node needs one and has none.
func (p *publisher) ensureKey() {
	if p.key != nil || p.deps.Cluster == nil {
		return
	}
	stored := storedKey{Seed: make([]byte, ed25519.SeedSize)}
	rand.Read(stored.Seed)
	p.unsaved <- stored
	p.key = ed25519.NewKeyFromSeed(stored.Seed)
}

// saveNewKey waits for ensureKey to create a key, and stores it. A slow disk thus delays no route.
func (p *publisher) saveNewKey(ctx context.Context) {
	select {
	case stored := <-p.unsaved:
		p.deps.State.Keep(keyFile, &stored)
	case <-ctx.Done():
	}
}

// publish brings the report up to date.
func (p *publisher) publish() {
	report := cluster.IngressReport{HTTPS: p.https, BehindCut: p.behindCut}
	if p.key != nil {
		report.PublicKey = p.key.Public().(ed25519.PublicKey)
	}
	add := func(program process.Namespec, version int, web process.Web) {
		isSame := func(v cluster.WebVersion) bool { return v.Program == program && v.Version == version }
		if len(web.Domains) > 0 && !slices.ContainsFunc(report.Versions, isSame) {
			report.Versions = append(report.Versions, cluster.WebVersion{Program: program, Version: version, Web: web})
		}
	}
	// The offered version is included, so that the peers still know it when the next one takes its place.
	for _, offer := range p.deps.Supervisor.ReplicatedPrograms() {
		add(offer.Name(), offer.Version, offer.Web)
	}
	for _, proc := range p.deps.Supervisor.Processes() {
		if spec := proc.Spec; spec.Replica != nil {
			add(process.Namespec{Group: spec.Group, Process: spec.Program}, spec.Replica.Version, spec.Web)
		}
	}
	if !reflect.DeepEqual(report, p.report) {
		p.report = report
		p.deps.Scheduler.SetIngress(report)
	}
}

// hasDomain reports whether the node offered or held a replica with a domain at the last call of publish.
func (p *publisher) hasDomain() bool { return len(p.report.Versions) > 0 }
