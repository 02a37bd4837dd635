package api

import (
	"context"

	"github.com/supvisors/supvisors/internal/git"
	"github.com/supvisors/supvisors/rpc"
)

// ReleaseStatus is the result of ops.releases.
type ReleaseStatus struct {
	// Releases is sorted by name, and within each name newest first.
	Releases []Release `xmlrpc:"releases"`
	// Rollouts has the latest roll-out for each release name.
	Rollouts []Rollout `xmlrpc:"rollouts"`

	Differences []ReleaseDifference `xmlrpc:"differences"`
}

// ReleaseDifference explains why a node is not confirmed to run the expected version of a release.
type ReleaseDifference struct {
	// Name is the name of the release.
	Name string `xmlrpc:"name"`
	Node string `xmlrpc:"node"`
	Text string `xmlrpc:"text"`
}

// Release is a deployed version of a program that is stored on the disk of a node.
type Release struct {
	Name   string `xmlrpc:"name"`
	Number int    `xmlrpc:"number"`
	File   string `xmlrpc:"file"`
	Sum    string `xmlrpc:"sum"`
	// Since is the Unix time of the first roll-out of this version.
	Since float64 `xmlrpc:"since"`
	User  string  `xmlrpc:"user"`
	// Nodes lists the nodes that use this version.
	Nodes []string `xmlrpc:"nodes"`
	// FormerNumber is the number that the version had before it lost at the end of a network partition, or else 0.
	FormerNumber int `xmlrpc:"former_number"`
	// Commit is the Git commit of the version, or nil if it is unknown.
	Commit *git.Commit `xmlrpc:"commit,omitempty"`
}

func releaseMethods(r Rollouts) []rpc.Method {
	back := rpc.Param{
		Name:    "back",
		Kind:    rpc.Int,
		Default: noRollback,
		Doc:     "required: the number of a stored release, or 0 for the previous release",
	}
	return []rpc.Method{
		{
			Name:   "ops.releases",
			Doc:    "List the releases that the nodes store and use, and the results of their last roll-outs.",
			Access: rpc.Read,
			Params: optionsParam(rpc.Param{
				Name: "names",
				Kind: rpc.Array,
				Doc:  "names of [release:NAME] sections; by default, all",
			}),
			Result: rpc.Result{
				Kind: rpc.Struct,
				Doc:  "the releases (newest first), their roll-outs, and the differences between nodes",
				Type: ReleaseStatus{},
			},
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				var names []string
				for _, name := range optionValue[[]any](a, "names") {
					names = append(names, asText(name))
				}
				return r.Releases(ctx, names)
			},
		},
		{
			Name: "ops.deploy",
			Doc: "Start the roll-out of a stored release, or cancel a running roll-out. " +
				"To upload a new release, use PUT /ops/releases/NAME.",
			Access: rpc.Act,
			Params: append([]rpc.Param{{
				Name: "release",
				Kind: rpc.String,
				Doc:  "the name of a section [release:NAME]",
			}}, optionsParam(append(rolloutMembers(0), back)...)...),
			Result: rpc.Result{Kind: rpc.Struct, Doc: "the roll-out, for ops.rollout", Type: Rollout{}},
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				o, err := parseRolloutOptions(a[1:], 0)
				if err != nil {
					return nil, err
				}
				number := optionValue[int](a[1:], back.Name)
				if number < 0 {
					return nil, rpc.NewFault(rpc.IncorrectParameters,
						"the option back is required; to upload a new release, use PUT /ops/releases/NAME")
				}
				return r.RollBackRelease(ctx, a.String(0), number, o)
			},
		},
	}
}
