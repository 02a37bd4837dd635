package clustertest

import (
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/testutil/storytest"
	"github.com/supvisors/supvisors/rules"
)

// storedPlan is a plan as the files in testdata/stories hold it.
type storedPlan struct {
	About        string             `json:"about"` // About says what the story has revealed.
	Seed         uint64             `json:"seed"`  // Seed determines the delays and losses of the network.
	Options      storedOptions      `json:"options"`
	Nodes        []storedNode       `json:"nodes"`
	Programs     []Program          `json:"programs"`
	Rules        string             `json:"rules"`
	OrderTime    storytest.Duration `json:"order_time,omitzero"`
	QuietTime    storytest.Duration `json:"quiet_time"`
	HasNoClients bool               `json:"no_clients,omitzero"`
	IsFaulty     bool               `json:"faulty,omitzero"`
	Upgrades     int                `json:"upgrades,omitzero"`
	Actions      []action           `json:"actions"`
	Last         action             `json:"last,omitzero"`
}

type storedNode struct {
	Nick    string             `json:"nick"`
	Boot    storytest.Duration `json:"boot"`
	Drift   float64            `json:"drift,omitzero"`
	Options *storedOptions     `json:"options,omitzero"` // Options is nil if the node has the shared options.
}

// storedOptions are the fields of cluster.Config that plans vary.
type storedOptions struct {
	Core           []string                   `json:"core,omitzero"`
	Sync           cluster.SyncOptions        `json:"sync"`
	SyncTimeout    storytest.Duration         `json:"sync_timeout"`
	LockLimit      storytest.Duration         `json:"lock_limit"`
	WaitExitLimit  storytest.Duration         `json:"wait_exit_limit"`
	Conciliation   rules.ConciliationStrategy `json:"conciliation"`
	BatchThreshold int                        `json:"batch_threshold,omitzero"`
}

func storeOptions(c *cluster.Config) *storedOptions {
	return &storedOptions{
		Core:           c.Core,
		Sync:           c.Sync,
		SyncTimeout:    storytest.Duration(c.SyncTimeout),
		LockLimit:      storytest.Duration(c.LockLimit),
		WaitExitLimit:  storytest.Duration(c.WaitExitLimit),
		Conciliation:   c.Conciliation,
		BatchThreshold: c.BatchThreshold,
	}
}

func (o *storedOptions) config(set *rules.Set) *cluster.Config {
	return &cluster.Config{
		Rules:          set,
		Strict:         true,
		Core:           o.Core,
		Sync:           o.Sync,
		SyncTimeout:    time.Duration(o.SyncTimeout),
		LockLimit:      time.Duration(o.LockLimit),
		WaitExitLimit:  time.Duration(o.WaitExitLimit),
		Conciliation:   o.Conciliation,
		BatchThreshold: o.BatchThreshold,
	}
}

func (p plan) stored() *storedPlan {
	s := &storedPlan{
		Seed:         p.cfg.Seed,
		Options:      *storeOptions(&p.cfg.Core),
		Programs:     p.cfg.Programs,
		Rules:        p.rulesXML,
		OrderTime:    storytest.Duration(p.cfg.OrderTime),
		QuietTime:    storytest.Duration(p.quietTime),
		HasNoClients: p.hasNoClients,
		IsFaulty:     p.faulty,
		Upgrades:     p.upgrades,
		Actions:      p.acts,
		Last:         p.last,
	}
	for i, nick := range p.cfg.Nodes {
		n := storedNode{Nick: nick, Boot: storytest.Duration(p.boots[i]), Drift: p.drifts[i]}
		if own := p.cfg.Overrides[nick]; own != nil {
			n.Options = storeOptions(own)
		}
		s.Nodes = append(s.Nodes, n)
	}
	return s
}

func (s *storedPlan) plan() plan {
	set := mustParseRules(s.Rules)
	p := plan{
		cfg: Config{
			Seed:      s.Seed,
			Programs:  s.Programs,
			Core:      *s.Options.config(set),
			Overrides: map[string]*cluster.Config{},
			OrderTime: time.Duration(s.OrderTime),
		},
		rulesXML:     s.Rules,
		quietTime:    time.Duration(s.QuietTime),
		hasNoClients: s.HasNoClients,
		faulty:       s.IsFaulty,
		upgrades:     s.Upgrades,
		acts:         s.Actions,
		last:         s.Last,
	}
	for _, n := range s.Nodes {
		p.cfg.Nodes = append(p.cfg.Nodes, n.Nick)
		p.boots = append(p.boots, time.Duration(n.Boot))
		p.drifts = append(p.drifts, n.Drift)
		if n.Options != nil {
			p.cfg.Overrides[n.Nick] = n.Options.config(set)
		}
	}
	return p
}
