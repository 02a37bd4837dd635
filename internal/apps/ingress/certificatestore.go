package ingress

import (
	"context"
	"maps"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/apps/ingress/acme"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/settings"
)

// certificateStore keeps the records of package acme among the secrets of the cluster. It implements acme.Cluster.
type certificateStore struct {
	deps   *Deps
	router *router

	// mu guards the following caches, which save parsing all certificates for each view.
	mu sync.Mutex
	// records is the decoded form of decodedFrom.
	records     acme.Records
	decodedFrom settings.Set
	own         map[settings.Record]*acme.Certificate
}

// State implements acme.Cluster.
func (s *certificateStore) State() acme.State { return s.read().State }

func (s *certificateStore) read() certificateState {
	source := s.router.state()
	state := newCertificateState(source)
	state.Records = s.decodeRecords(source.Settings)
	for i, n := range state.Needs {
		state.Needs[i].Own = s.ownCertificate(source.Settings, state.programs[n.Name].Group)
	}
	return state
}

func (s *certificateStore) decodeRecords(current settings.Set) acme.Records {
	const app = settings.Certificates
	s.mu.Lock()
	defer s.mu.Unlock()
	previous := s.decodedFrom
	s.decodedFrom = current.Of(app)
	if current.HasSameRecords(previous, app) {
		return s.records
	}
	slots := acme.Slots{}
	for _, r := range s.decodedFrom.All() {
		if r.Kind == settings.Secret && !strings.HasPrefix(r.Name, wrappingKeyPrefix) {
			slots[r.Name] = r.Secret
		}
	}
	s.records = s.records.Reload(slots)
	return s.records
}

// ownCertificate returns the certificate that a user has installed for an app, or nil.
func (s *certificateStore) ownCertificate(current settings.Set, app string) *acme.Certificate {
	r, exists := current.Get(settings.Key{Application: app, Kind: settings.Secret, Name: settings.OwnCertificate})
	if !exists {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	c, isCached := s.own[r.Stamp()]
	if !isCached {
		maps.DeleteFunc(s.own, func(stamp settings.Record, _ *acme.Certificate) bool { return current.Overrides(stamp) })
		text, ok := unwrapSecret(current, r.Secret)
		if !ok {
			return nil
		}
		c, _ = acme.ParseCertificate(text) // The value was checked when it was set.
		s.own[r.Stamp()] = c
	}
	return c
}

func slotKey(slot string) settings.Key {
	return settings.Key{Application: settings.Certificates, Kind: settings.Secret, Name: slot}
}

// Store implements acme.Cluster.
func (s *certificateStore) Store(ctx context.Context, changes acme.Slots) error {
	_, err := s.deps.Scheduler.Ask(ctx, cluster.ChangeSettings{Records: slotRecords(changes)})
	return err
}

func slotRecords(changes acme.Slots) (records []settings.Record) {
	for slot, value := range changes {
		records = append(records, settings.Record{Key: slotKey(slot), Secret: value, IsRemoved: value == ""})
	}
	return records
}

// SyncIngresses implements acme.Cluster. An ingress that does not respond is left to doctor.
func (s *certificateStore) SyncIngresses(ctx context.Context) {
	results := confirmer{deps: s.deps, router: s.router}
	results.awaitAll(ctx) // A new confirmer never skips the wait.
}
