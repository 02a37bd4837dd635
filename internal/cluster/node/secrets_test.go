package node

import (
	"encoding/base64"
	"log/slog"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node/gossip"
	"github.com/supvisors/supvisors/internal/cluster/settings"
)

func TestSealSecrets(t *testing.T) {
	nodeWith := func(secret string) *Node {
		keyring := gossip.NewKeyring(secret, "n1")
		return &Node{cfg: Config{Gossip: gossip.Config{Keyring: keyring}, Logger: slog.New(slog.DiscardHandler)}}
	}
	records := []settings.Record{
		{Key: settings.Key{Application: "shop", Kind: settings.Secret, Name: "KEY"}, Secret: "tiger\xff"},
		{Key: settings.Key{Application: "shop", Kind: settings.Count, Name: "web"}, Value: "3"},
	}
	report := &cluster.ReplicaReport{Settings: slices.Clone(records)}
	if got := nodeWith("").sealSecrets(report).Settings; !slices.Equal(got, records[1:]) {
		t.Errorf("a node without a cluster secret sends %v", got)
	}
	for name, tt := range map[string]struct {
		key    string
		change func(*settings.Record)
		want   []settings.Record
	}{
		"unchanged":   {key: "a", change: func(*settings.Record) {}, want: records},
		"other key":   {key: "b", change: func(*settings.Record) {}, want: records[1:]},
		"other app":   {key: "a", change: func(r *settings.Record) { r.Application = "blog" }, want: records[1:]},
		"other name":  {key: "a", change: func(r *settings.Record) { r.Name = "PATH" }, want: records[1:]},
		"later clock": {key: "a", change: func(r *settings.Record) { r.Clock++ }, want: records[1:]},
		"no value":    {key: "a", change: func(r *settings.Record) { r.Value = "" }, want: records[1:]},
	} {
		sent := nodeWith("a").sealSecrets(report)
		value, err := base64.StdEncoding.DecodeString(sent.Settings[0].Value)
		if err != nil || strings.Contains(string(value), "tiger") {
			t.Fatalf("the sealed value is %q, %v", value, err)
		}
		tt.change(&sent.Settings[0])
		nodeWith(tt.key).openSecrets("n1", sent)
		if !slices.Equal(sent.Settings, tt.want) {
			t.Errorf("%s: the peer takes %v, want %v", name, sent.Settings, tt.want)
		}
	}
}
