package deploy

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/cluster/rollout"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rpc"
)

const (
	// masterWait is how long an order waits for the Master to hear from all nodes.
	masterWait = 15 * time.Second
	// surveyLimit is how long a node may take to fetch and check a set.
	surveyLimit = 2 * time.Minute
)

func failure(format string, args ...any) error {
	return rpc.NewFault(rpc.Failed, fmt.Sprintf(format, args...))
}

// question asks a node about a new version.
type question struct {
	Subject rollout.Subject `json:"subject"`
	Version rollout.Version `json:"version"`
	Source  string          `json:"source"`
	Again   bool            `json:"again,omitempty"` // the node must have the version already
}

// survey is what a new version would do on a node.
type survey struct {
	Refusal  string         `json:"refusal,omitempty"` // why the node takes no part
	Errors   []string       `json:"errors,omitempty"`
	Warnings []string       `json:"warnings,omitempty"`
	Least    int            `json:"least,omitempty"` // the lowest number that is free there
	Steps    []api.PlanStep `json:"steps,omitempty"`
	Limits   []config.Limit `json:"limits,omitempty"`
	Rules    []ruleChange   `json:"rules,omitempty"`
	Scope    processScope   `json:"scope,omitzero"`

	// Autostarted lists the programs of a set that the node starts by itself although the cluster manages them.
	Autostarted []autostartedProgram `json:"autostarted,omitempty"`

	// Migrates says whether the node has prepare_once. It is nil for a set, and from nodes with an earlier release.
	Migrates *bool `json:"migrates,omitempty"`
	// LacksFolder and LacksArchive say what the node does not have of an earlier release that is to be used again.
	LacksFolder  bool `json:"lacks_folder,omitempty"`
	LacksArchive bool `json:"lacks_archive,omitempty"`
}

func (d *driver) survey(ctx context.Context, q question) survey {
	if why := d.refusal(q.Subject); why != "" {
		return survey{Refusal: why}
	}
	if err := d.authorize(caller.From(ctx), q.Subject); err != nil {
		return survey{Errors: []string{rpc.AsFault(err).Text}}
	}
	k := d.kinds[q.Subject.Kind()]
	found := k.survey(ctx, q)
	if q.Subject.Kind() == rollout.Release { // the processes of a set are known only while it is planned
		found.Scope = d.scopeOf(d.affectedSpecs(k, q.Subject), d.rulesInForce())
	}
	return found
}

// draft is an order that all nodes have looked at.
type draft struct {
	rollout.Order
	surveys          map[string]survey // of the nodes that take part
	errors, warnings remarks
}

// draft asks all nodes about a version, and chooses those that take part.
func (d *driver) draft(ctx context.Context, c census, q question, o api.RolloutOptions) (*draft, error) {
	ctx, cancel := context.WithTimeout(ctx, surveyLimit)
	defer cancel()
	surveys, missing := askAll(ctx, d, slices.Collect(maps.Keys(c.nodes)), surveyPath, d.survey, q)
	maps.Copy(missing, c.missing)
	t := &draft{
		surveys: surveys,
		Order: rollout.Order{
			Subject:  q.Subject,
			To:       q.Version,
			Again:    q.Again,
			Source:   q.Source,
			Parallel: o.Parallel,
			Soak:     o.Soak,
			By:       caller.From(ctx),
		},
	}
	for _, node := range slices.Sorted(maps.Keys(missing)) {
		if fault := rpc.AsFault(missing[node]); fault.Code == rpc.Forbidden {
			return nil, fault
		}
		switch {
		case errors.Is(missing[node], errStranger) && node == c.master:
			return nil, failure("the Master %s cannot lead this roll-out, because %v", node, errStranger)
		case o.WithoutMissing:
			t.warnings.add(node, "it is left out: "+missing[node].Error())
		case errors.Is(missing[node], errStranger):
			t.errors.add(node, errStranger.Error()+"; --without-missing leaves it out")
		default:
			t.errors.add(node, "it does not answer: "+missing[node].Error()+"; --without-missing leaves it out")
		}
	}
	var refusals remarks
	for _, node := range slices.Sorted(maps.Keys(surveys)) {
		s := surveys[node]
		if s.Refusal != "" {
			refusals.add(node, s.Refusal)
			delete(surveys, node)
			continue
		}
		t.Nodes = append(t.Nodes, node)
		t.To.Number = max(t.To.Number, s.Least)
		t.errors.add(node, s.Errors...)
		t.warnings.add(node, s.Warnings...)
	}
	first := slices.Index(t.Nodes, o.First)
	switch {
	case len(t.Nodes) == 0:
		return nil, failure("no node takes part; %s", strings.Join(refusals.lines(), "; "))
	case o.First != "" && first < 0:
		return nil, failure("%s cannot be the first: the nodes that take part are %s", o.First,
			strings.Join(t.Nodes, ", "))
	case first > 0:
		t.Nodes = slices.Insert(slices.Delete(t.Nodes, first, first+1), 0, o.First)
	}
	setScope(&t.Order, surveys, d.view())
	return t, nil
}

// remarks are texts about nodes. Nodes with the same text share a line.
type remarks struct {
	texts []string
	nodes map[string][]string
}

func (r *remarks) add(node string, texts ...string) {
	for _, text := range texts {
		if r.nodes == nil {
			r.nodes = map[string][]string{}
		}
		if r.nodes[text] == nil {
			r.texts = append(r.texts, text)
		}
		if !slices.Contains(r.nodes[text], node) {
			r.nodes[text] = append(r.nodes[text], node)
		}
	}
}

func (r *remarks) lines() (lines []string) {
	for _, text := range r.texts {
		lines = append(lines, strings.Join(r.nodes[text], ", ")+": "+text)
	}
	return lines
}

// request asks the Master to begin a roll-out, or with Abort to end the one of that subject.
type request struct {
	Order rollout.Order `json:"order"`
	Epoch int           `json:"epoch"`
	Abort bool          `json:"abort,omitempty"`
}

type verdict struct {
	Rollout rollout.Rollout `json:"rollout"`
	Fault   *rpc.Fault      `json:"fault,omitempty"`
}

// begin brings a request to the Master, and records it.
func (d *driver) begin(ctx context.Context, q request) (rollout.Rollout, error) {
	master := d.members(d.view()).master
	if master == "" {
		return rollout.Rollout{}, failure("the cluster has no Master; supervisorctl sstate says why")
	}
	answer, cancel := context.WithTimeout(rpc.Whole(ctx), masterWait+peerPatience)
	defer cancel()
	v, err := ask(answer, d, master, beginPath, d.beginHere, q)
	switch {
	case err != nil:
		return v.Rollout, failure("the Master %s does not answer: %v; the roll-out may have begun", master, err)
	case v.Fault != nil:
		return v.Rollout, v.Fault
	}
	r, verb := v.Rollout, "roll out"
	if q.Abort {
		verb = "withdraw"
	}
	d.base.Acted(ctx, fmt.Sprintf("%s %s (%s)", verb, r.Subject.Title(r.To),
		strings.TrimSpace(r.To.File+" sha256:"+r.To.UserSum())), "begun", false)
	return r, nil
}

func (d *driver) beginHere(ctx context.Context, q request) (v verdict) {
	// No survey precedes an abort, and a node of an earlier release passes it on with a weaker check.
	if q.Abort && d.refusal(q.Order.Subject) == "" {
		if err := d.authorize(caller.From(ctx), q.Order.Subject); err != nil {
			return verdict{Fault: rpc.AsFault(err)}
		}
	}
	ctx, cancel := context.WithTimeout(ctx, masterWait)
	defer cancel()
	if !q.Abort && !q.Order.HasScope {
		d.completeOrder(ctx, &q.Order)
	}
	d.wake()
	_, _ = d.await(ctx, func(now *snapshot) bool { return now.leads || q.Abort }) // the core says why it cannot begin
	err := supervisor.ErrEnding
	d.do(func(c *rollout.Core) {
		if q.Abort {
			v.Rollout, err = c.Abort(q.Order.Subject, q.Order.By)
		} else {
			v.Rollout, err = c.Begin(q.Order, q.Epoch, time.Now())
		}
	})
	if err != nil {
		v.Fault = asFault(err)
	}
	return v
}

// asFault gives the refusals that a client may wait out a code of their own.
func asFault(err error) *rpc.Fault {
	if _, busy := errors.AsType[*rollout.BusyError](err); busy || errors.Is(err, rollout.ErrOvertaken) {
		return rpc.NewFault(rpc.StillRunning, err.Error())
	}
	return rpc.NewFault(rpc.Failed, err.Error())
}
