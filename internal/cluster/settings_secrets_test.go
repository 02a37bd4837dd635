package cluster

import (
	"slices"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/settings"
)

func TestErasureLeavesNoRemovals(t *testing.T) {
	record := func(app string, kind settings.Kind, name string) settings.Record {
		return settings.Record{Key: settings.Key{Application: app, Kind: kind, Name: name}, Clock: 1}
	}
	kept := []settings.Record{record("blog", settings.Secret, "DB"), record("shop", settings.Count, "web")}
	erased := []settings.Record{
		record("blog", settings.Secret, settings.OwnCertificate),
		record(settings.Certificates, settings.Secret, "account"),
		record("shop", settings.Secret, "DB"),
	}
	now := time.Unix(1, 0)
	c := New(now, Config{
		Self:      "n1",
		Instances: []Identity{{Identifier: "n1", Nick: "n1"}},
		Settings:  settings.File{Lineage: settings.Lineage{ID: "cluster"}, Records: slices.Concat(kept, erased)},
	})
	erase := func() (written []settings.Record) {
		for _, effect := range c.Step(now, LocalErasure{Except: []string{"blog"}}) {
			if save, ok := effect.(SaveSettings); ok {
				written = save.File.Records
			}
		}
		return written
	}
	for _, outcome := range []string{"the disk is full", ""} {
		if written := erase(); !slices.EqualFunc(written, kept, func(a, b settings.Record) bool { return a.Key == b.Key }) {
			t.Fatalf("the node writes %+v, want %+v", written, kept)
		}
		if c.DescribeUnsavedSettings() == "" {
			t.Error("the settings count as saved during the write")
		}
		c.Step(now, SettingsSaved{Error: outcome})
		if got := c.DescribeUnsavedSettings(); got != outcome {
			t.Errorf("after the write: got %q, want %q", got, outcome)
		}
	}
	if slices.ContainsFunc(erased, c.self.settings.stored.Covers) {
		t.Error("the node still acknowledges an erased secret")
	}
}

func TestLacksSecrets(t *testing.T) {
	secret := settings.Record{Key: settings.Key{Application: "shop", Kind: settings.Secret, Name: "DB"}, Clock: 1}
	count := settings.Record{Key: settings.Key{Application: "shop", Kind: settings.Count, Name: "web"}, Clock: 1}
	for _, tt := range []struct {
		name        string
		own, theirs []settings.Record
		peer        InstanceState
		master      string
		want        bool
	}{
		{"a new node before the election", nil, []settings.Record{secret}, InstanceRunning, "", true},
		{"a new node beside the Master", nil, []settings.Record{secret}, InstanceRunning, "n2", true},
		{"the Master beside a stranger", nil, []settings.Record{secret}, InstanceRunning, "n1", false},
		{"the peer is down", nil, []settings.Record{secret}, InstanceStopped, "", false},
		{"the peer has no secret", nil, []settings.Record{count}, InstanceRunning, "n2", false},
		{"the secret has arrived", []settings.Record{secret}, []settings.Record{secret}, InstanceRunning, "n2", false},
	} {
		c := New(time.Unix(1, 0), Config{
			Self:      "n1",
			Instances: []Identity{{Identifier: "n1", Nick: "n1"}, {Identifier: "n2", Nick: "n2"}},
			Settings:  settings.File{Records: tt.own},
		})
		c.self.modes.Master = tt.master
		peer := c.byID["n2"]
		peer.state = tt.peer
		peer.settings = nodeSettings{lineage: settings.Lineage{ID: "cluster"}, stored: settings.NewSet(tt.theirs)}
		if got := c.LacksSecrets(); got != tt.want {
			t.Errorf("%s: got %v, want %v", tt.name, got, tt.want)
		}
	}
}
