package horizon

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/rest/agent"
	"github.com/supvisors/supvisors/rules"
)

// registrationFile stores the node's registration. It exists only after a client has changed the registration.
const registrationFile = "agent.json"

// record is the content of registrationFile.
type record struct {
	State   string    `json:"state"`
	Updated time.Time `json:"updated"`
	Name    string    `json:"name"`
	Pattern string    `json:"pattern"`
	HA      bool      `json:"ha"`
	// Token is the cluster secret. If it is empty, the configured secret applies.
	Token string `json:"token"`
	// Join lists peers in addition to the configured peers.
	Join      []string `json:"join"`
	DeepClean bool     `json:"deep_clean"`
	// Unregistered is the time of the last unregistration, or zero if there was none.
	Unregistered time.Time `json:"unregistered_at"`
}

// registration is the registration state of this node: the saved record plus fields that exist only in memory.
type registration struct {
	record
	state agent.State
	// isAutomatic is true if the node registered itself from its configuration.
	isAutomatic bool
	// hasLeft is true once a node in the state Unconfiguring has left the cluster.
	hasLeft bool
	// isTokenValid is true unless the peers are known to have rejected the token.
	isTokenValid bool
	validated    time.Time
	// unfinished is true if the previous daemon exited while the node was in the state Unconfiguring.
	unfinished bool
}

// Start holds the parameters with which a node joins its cluster at startup.
type Start struct {
	// Availability is Serving, Reserved or Withdrawn. A Withdrawn node must not join.
	Availability cluster.Availability
	// Secret overrides the configured cluster secret, unless it is empty.
	Secret string
	// Join lists host:port addresses in addition to the configured peers.
	Join []string
	// Stereotypes lists node labels in addition to the configured stereotypes.
	Stereotypes []string

	registration
}

// Initial determines whether and how the node joins its cluster at startup. It is called before the node is
// created. A saved registration takes precedence over the options.
func Initial(folder Folder, o config.Agent) (Start, error) {
	m := registration{isTokenValid: true, validated: time.Now()}
	err := folder.Load(registrationFile, &m.record)
	known := err == nil
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return Start{}, fmt.Errorf("registration of the node: %w", err)
	}
	switch {
	case !known && !o.AutoConfigure:
	case !known:
		m.isAutomatic = true
		m.state = agent.Configured
		m.Updated = time.Now()
	default:
		m.state, err = agent.ParseState(m.State)
		if err != nil {
			return Start{}, fmt.Errorf("registration of the node: %w", err)
		}
		if m.state == agent.Unconfiguring {
			m.state = agent.Unconfigured
			m.unfinished = true
		}
	}
	s := Start{Availability: m.availability(0), registration: m}
	if s.Availability != cluster.Withdrawn {
		s.Secret, s.Join, s.Stereotypes = m.Token, slices.Clone(m.record.Join), m.stereotypes()
	}
	return s, nil
}

// availability returns the cluster availability that matches the registration state. avoiding is the number of
// starts in progress that must not choose this node.
func (m *registration) availability(avoiding int) cluster.Availability {
	switch m.state {
	case agent.Configuring:
		return cluster.Reserved
	case agent.Configured:
		if avoiding > 0 {
			return cluster.Reserved
		}
		return cluster.Serving
	case agent.Unconfiguring:
		if !m.hasLeft {
			return cluster.Draining
		}
	}
	return cluster.Withdrawn
}

// stereotypes returns the registered pattern as a list of stereotypes (node labels), or nil without a pattern.
func (r *record) stereotypes() []string {
	if r.Pattern == "" {
		return nil
	}
	return []string{r.Pattern}
}

// isRegistered reports whether the node is registered and has not left the cluster.
func (m *registration) isRegistered() bool { return m.state != agent.Unconfigured && !m.hasLeft }

// registry holds the current registration and the agreement cancellations in progress. mu guards all fields.
type registry struct {
	mu  sync.Mutex
	now registration
	// avoiding counts the starts in progress that must not choose this node.
	avoiding int
	// canceling has the IDs of the agreements that are being canceled.
	canceling map[string]bool
}

// beginCancel marks an agreement as being canceled, and returns false if it already is. Call endCancel
// afterwards.
func (r *registry) beginCancel(id string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.canceling[id] {
		return false
	}
	if r.canceling == nil {
		r.canceling = map[string]bool{}
	}
	r.canceling[id] = true
	return true
}

func (r *registry) endCancel(id string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.canceling, id)
}

// currentRegistration returns a copy of the node's registration.
func (a *Agent) currentRegistration() registration {
	a.registry.mu.Lock()
	defer a.registry.mu.Unlock()
	return a.registry.now
}

// updateRegistry applies change under the lock, and passes a resulting change of availability to the cluster.
// No other function does that, so the cluster sees the changes in order. Callers join or withdraw before they
// call it.
func (a *Agent) updateRegistry(change func(*registry)) {
	r := &a.registry
	r.mu.Lock()
	defer r.mu.Unlock()
	before := r.now.availability(r.avoiding)
	change(r)
	if after := r.now.availability(r.avoiding); after != before && after != cluster.Withdrawn {
		a.cfg.Membership.SetAvailability(after)
	}
}

// saveRegistration writes m to disk and then makes it the current registration.
func (a *Agent) saveRegistration(m registration) error {
	if name := m.state.String(); m.State != name {
		m.State = name
		m.Updated = time.Now()
	}
	if err := a.cfg.Folder.Save(registrationFile, m.record); err != nil {
		return fmt.Errorf("registration of the node: %w", err)
	}
	a.updateRegistry(func(r *registry) { r.now = m })
	return nil
}

// requireRegistered returns an *agent.NotRegistered error unless the node is registered.
func (a *Agent) requireRegistered() error {
	if m := a.currentRegistration(); !m.isRegistered() {
		return &agent.NotRegistered{}
	}
	return nil
}

// Node implements agent.Agent.
func (a *Agent) Node() agent.Node {
	m := a.currentRegistration()
	n := agent.Node{
		ID:         a.nick(),
		State:      m.state,
		Registered: m.isRegistered(),
		Updated:    agent.At(m.Updated),
		Open:       a.cfg.Secret == "",
	}
	if !n.Registered {
		return n
	}
	n.Name = m.Name
	n.Pattern = m.Pattern
	n.HA = m.HA
	n.TokenValid = m.isTokenValid
	if m.isAutomatic {
		n.Name, n.Pattern = n.ID, a.defaultPattern()
	}
	if a.hasRunningPeer() {
		m.validated = time.Now()
	}
	n.TokenValidated = agent.At(m.validated)
	return n
}

// hasRunningPeer reports whether any peer is RUNNING, which proves that the peer has the same token.
func (a *Agent) hasRunningPeer() bool {
	view := a.cluster.View()
	return slices.ContainsFunc(view.Instances, func(n *cluster.InstanceView) bool {
		return n.Identifier != view.Self.Identifier && n.State == cluster.InstanceRunning
	})
}

// foundPattern caches the result of defaultPattern for one set of rules.
type foundPattern struct {
	set     *rules.Set
	pattern string
}

// defaultPattern returns the first stereotype of the node that a rule mentions. The result is cached, because
// every event needs it.
func (a *Agent) defaultPattern() string {
	set := a.rules()
	if found := a.pattern.Load(); found != nil && found.set == set {
		return found.pattern
	}
	found := foundPattern{set: set}
	stereotypes := a.cluster.View().Self.Stereotypes
	if i := slices.IndexFunc(stereotypes, func(name string) bool { return mentions(set, name) }); i >= 0 {
		found.pattern = stereotypes[i]
	}
	a.pattern.Store(&found)
	return found.pattern
}

// rules returns the current placement rules, or nil if there are none.
func (a *Agent) rules() *rules.Set {
	if a.cfg.RuleSet == nil {
		return nil
	}
	return a.cfg.RuleSet()
}

// mentions reports whether a rule names a stereotype.
func mentions(set *rules.Set, stereotype string) bool {
	return len(set.UnknownNames(func(name string) bool { return name != stereotype })) > 0
}

// HasPattern implements agent.Agent.
func (a *Agent) HasPattern(pattern string) bool { return mentions(a.rules(), pattern) }
