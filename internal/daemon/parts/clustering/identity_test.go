package clustering

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/access/auth"
	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/cluster/node/enroll"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/supervisor/activitylog"
)

func TestDoctorReportsExcludedNode(t *testing.T) {
	tests := []struct {
		name            string
		joined, revoked bool
		want            string // substring of the expected error, or "" for no error
	}{
		{name: "member", joined: true},
		{name: "revoked", joined: true, revoked: true, want: "was revoked"},
		{name: "without a certificate", want: "it has no certificate"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			folder, err := state.OpenFolder(t.TempDir() + "/state")
			if err != nil {
				t.Fatal(err)
			}
			if test.joined {
				installIdentity(t, folder.Path(""), test.revoked)
			}
			deps := &resources{
				Deps: Deps{
					Env:   &base.Env{Config: &config.Config{Supvisors: &config.Supvisors{Identity: true}}},
					Hooks: &base.Hooks{},
					State: folder,
					Gate:  &auth.Gate{Tokens: &auth.Tokens{}},
				},
				Cluster: &clusternode.Cluster{Log: &activitylog.Log{Logger: slog.New(slog.DiscardHandler)}},
			}
			if err := (&IdentityPart{deps: deps}).Open(); err != nil {
				t.Fatal(err)
			}
			got := deps.Problems()
			if test.want == "" {
				if got != nil {
					t.Errorf("got %+v, want no problem", got)
				}
				return
			}
			if len(got) != 1 || got[0].Severity != doctor.Error || !strings.Contains(got[0].Problem, test.want) {
				t.Errorf("got %+v, want one error with %q", got, test.want)
			}
		})
	}
}

// installIdentity writes the files of the first node of a cluster into dir.
func installIdentity(t *testing.T, dir string, revoked bool) {
	t.Helper()
	files, err := enroll.CreateCluster(enroll.Newcomer{Nick: "one", Identifier: "one:1"}, time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	if revoked {
		node, err := certs.NewNode(files[certs.AuthorityCert], files[certs.NodeCert], files[certs.NodeKey])
		if err != nil {
			t.Fatal(err)
		}
		shared := certs.Shared{}.WithSecrets(certs.NewSecret())
		files, err = enroll.Files(shared.Revoke(node.Key(), certs.Member{Nick: "one", Identifier: "one:1"}), files)
		if err != nil {
			t.Fatal(err)
		}
	}
	if _, err := certs.Install(dir, files, -1, -1); err != nil {
		t.Fatal(err)
	}
}
