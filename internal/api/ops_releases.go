package api

import (
	"context"

	"github.com/supvisors/supvisors/rpc"
)

// ReleaseStatus is the answer of ops.releases.
type ReleaseStatus struct {
	Releases []Release `xmlrpc:"releases"` // by name, newest first
	Rollouts []Rollout `xmlrpc:"rollouts"` // the latest of each name

	Differences []ReleaseDifference `xmlrpc:"differences"`
}

// ReleaseDifference says why a node is not known to use the release that it should.
type ReleaseDifference struct {
	Name string `xmlrpc:"name"` // of the release
	Node string `xmlrpc:"node"`
	Text string `xmlrpc:"text"`
}

// Release is a version of a program that a node has on its disk.
type Release struct {
	Name   string   `xmlrpc:"name"`
	Number int      `xmlrpc:"number"`
	File   string   `xmlrpc:"file"`
	Sum    string   `xmlrpc:"sum"`
	Since  float64  `xmlrpc:"since"` // Unix time of its first roll-out
	User   string   `xmlrpc:"user"`
	Nodes  []string `xmlrpc:"nodes"` // that use it
}

const releasesMethod = "ops.releases"

func releaseMethods(r Rollouts) []rpc.Method {
	back := rpc.Param{
		Name:    "back",
		Kind:    rpc.Int,
		Default: noBack,
		Doc:     "needed: the number of a kept release, or 0 for the one before",
	}
	return []rpc.Method{
		{
			Name:   releasesMethod,
			Doc:    "Tell which releases the nodes have and use, and how their last roll-outs went.",
			Access: rpc.Read,
			Params: optionsParam(rpc.Param{
				Name: "names",
				Kind: rpc.Array,
				Doc:  "of the sections [release:NAME]; all without it",
			}),
			Result: rpc.Result{
				Kind: rpc.Struct,
				Doc:  "releases, newest first, rollouts, and differences of nodes",
				Type: ReleaseStatus{},
			},
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				var names []string
				for _, name := range member[[]any](a, "names") {
					names = append(names, asText(name))
				}
				return r.Releases(ctx, names)
			},
		},
		{
			Name:   "ops.deploy",
			Doc:    "Begin the roll-out of a kept release, or end one that runs. A new release comes by PUT /ops/releases/NAME.",
			Access: rpc.Act,
			Params: append([]rpc.Param{{
				Name: "release",
				Kind: rpc.String,
				Doc:  "the name of a section [release:NAME]",
			}}, optionsParam(append(rolloutMembers(0), back)...)...),
			Result: rpc.Result{Kind: rpc.Struct, Doc: "the roll-out, for ops.rollout", Type: Rollout{}},
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				o, err := rolloutOptions(a[1:])
				if err != nil {
					return nil, err
				}
				number := member[int](a[1:], back.Name)
				if number < 0 {
					return nil, rpc.NewFault(rpc.IncorrectParameters,
						"back is needed; a new release comes by PUT /ops/releases/NAME")
				}
				return r.DeployBack(ctx, a.String(0), number, o)
			},
		},
	}
}
