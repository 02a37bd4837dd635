package api

import (
	"context"

	"github.com/supvisors/supvisors/internal/cluster/rollout"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/rpc"
)

// SetRequest asks for a new set.
type SetRequest struct {
	RolloutOptions
	Name  string
	Files map[string][]byte // nil for a kept set
	Back  int               // its number; 0 for the set before
	Plan  string            // the ID of the plan that the user has seen; "" for none
}

// SetPlan is what a set would change.
type SetPlan struct {
	ID       string     `xmlrpc:"id"`
	Epoch    int        `xmlrpc:"-"`
	Sum      string     `xmlrpc:"sum"`
	New      bool       `xmlrpc:"new"`  // a node lacks these files
	Ends     string     `xmlrpc:"ends"` // the roll-out that back would end; the rest of the plan is empty then
	Nodes    []NodePlan `xmlrpc:"nodes"`
	Rules    []string   `xmlrpc:"rules"` // a line for each application whose rules change
	Errors   []string   `xmlrpc:"errors"`
	Warnings []string   `xmlrpc:"warnings"`
}

// NodePlan is what a set would change on one node.
type NodePlan struct {
	Node  string     `xmlrpc:"node"`
	Steps []PlanStep `xmlrpc:"steps"`
}

// FleetStatus is the answer of ops.fleet.
type FleetStatus struct {
	Nodes   []NodeSet `xmlrpc:"nodes"`
	Rollout Rollout   `xmlrpc:"rollout"` // the one that runs, or the last
}

// NodeSet is the set of one name that a node uses.
type NodeSet struct {
	Node    string  `xmlrpc:"node"`
	Name    string  `xmlrpc:"name"`
	Set     int     `xmlrpc:"set"` // 0 for none, and for a node that does not answer
	Sum     string  `xmlrpc:"sum"`
	Since   float64 `xmlrpc:"since"` // Unix time
	User    string  `xmlrpc:"user"`
	Differs string  `xmlrpc:"differs"`
}

func setMethods(r Rollouts) []rpc.Method {
	params := append(optionsParam(append(rolloutMembers(DefaultSoak),
		rpc.Param{Name: "set", Kind: rpc.String, Default: rollout.MainSet, Doc: "the name of the set"},
		rpc.Param{
			Name:    "back",
			Kind:    rpc.Int,
			Default: noBack,
			Doc:     "in place of files: the number of a kept set, or 0 for the set before",
		},
		rpc.Param{
			Name: "plan",
			Kind: rpc.String,
			Doc:  "the id of a plan; if another roll-out came after it, nothing is done",
		})...),
		rpc.Param{
			Name:     "files",
			Kind:     rpc.Struct,
			Optional: true,
			Secret:   true,
			Doc:      "the content of each file by its name, as a string or in base64",
		})
	return []rpc.Method{
		{
			Name:   "ops.plan_set",
			Doc:    "Check a set on all nodes and tell what it would change. Nothing changes.",
			Access: rpc.Admin,
			Looks:  true,
			Params: params,
			Result: rpc.Result{
				Kind: rpc.Struct,
				Doc:  "the steps of each node, the changes of rules, errors and warnings",
				Type: SetPlan{},
			},
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				q, err := setRequest(a)
				if err != nil {
					return nil, err
				}
				return r.PlanSet(ctx, q)
			},
		},
		{
			Name:   "ops.apply",
			Doc:    "Begin the roll-out of a set. With back, end one that runs.",
			Access: rpc.Admin,
			Params: params,
			Result: rpc.Result{
				Kind: rpc.Struct,
				Doc:  "the roll-out, for ops.rollout; its serial is 0 if all nodes have the set already",
				Type: Rollout{},
			},
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				q, err := setRequest(a)
				if err != nil {
					return nil, err
				}
				return r.ApplySet(ctx, q)
			},
		},
		{
			Name:   "ops.fleet",
			Doc:    "Tell which node has which set, and how the last roll-out went.",
			Access: rpc.Read,
			Result: rpc.Result{
				Kind: rpc.Struct,
				Doc:  "nodes, with a row for each node and name of a set, and rollout",
				Type: FleetStatus{},
			},
			Fn: func(ctx context.Context, _ rpc.Args) (any, error) { return r.Fleet(ctx), nil },
		},
	}
}

// noBack is the member back of a client that does not go back.
const noBack = -1

func setRequest(a rpc.Args) (q SetRequest, err error) {
	q = SetRequest{Name: member[string](a, "set"), Back: member[int](a, "back"), Plan: member[string](a, "plan")}
	q.RolloutOptions, err = rolloutOptions(a)
	if err != nil {
		return q, err
	}
	if q.Back < 0 || len(a.Struct(1)) > 0 {
		q.Files = map[string][]byte{}
		for _, file := range a.Struct(1) {
			data, binary := file.Value.([]byte)
			text, plain := file.Value.(string)
			q.Files[file.Name] = append(data, text...)
			if !binary && !plain || q.Back >= 0 {
				return q, rpc.NewFault(rpc.IncorrectParameters, "give either back, or files that are strings or base64")
			}
		}
		err = config.CheckSet(q.Files)
	}
	if err == nil {
		err = config.CheckName(q.Name)
	}
	if err != nil {
		return q, rpc.NewFault(rpc.IncorrectParameters, err.Error())
	}
	return q, nil
}
