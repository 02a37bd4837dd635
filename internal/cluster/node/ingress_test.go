package node

import (
	"log/slog"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node/gossip"
)

func TestPeersAcceptOnlySealedIngressKeys(t *testing.T) {
	nodeWith := func(secret string) *Node {
		return &Node{cfg: Config{
			Core:   cluster.Config{Self: "n1"},
			Gossip: gossip.Config{Keyring: gossip.NewKeyring(secret, "n1")},
			Logger: slog.New(slog.DiscardHandler),
		}}
	}
	report := &cluster.ReplicaReport{Ingress: &cluster.IngressReport{PublicKey: []byte("key")}}
	for name, tt := range map[string]struct{ sender, receiver, from, want string }{
		"same secret":    {sender: "a", receiver: "a", from: "n1", want: "key"},
		"other secret":   {sender: "a", receiver: "b", from: "n1"},
		"no secret":      {from: "n1"},
		"key of another": {sender: "a", receiver: "a", from: "n2"},
	} {
		sent := nodeWith(tt.sender).sealSecrets(report)
		nodeWith(tt.receiver).openSecrets(tt.from, sent)
		if got := string(sent.Ingress.PublicKey); got != tt.want {
			t.Errorf("%s: the peer takes the key %q, want %q", name, got, tt.want)
		}
	}
}
