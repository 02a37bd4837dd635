package lease

import "testing"

func TestSilentNonVoterGetsOneRelay(t *testing.T) {
	for to, want := range map[string]int{"n2": maxRelays, "n5": 1} {
		c := newLone(Saved{})
		c.cfg.All = []string{"n1", "n2", "n3", "n4", "n5"}
		c.send(Message{To: to, From: "n1"})
		if got := len(c.Effects(c.now).Send) - 1; got != want {
			t.Errorf("a message to %s takes %d relays, want %d", to, got, want)
		}
	}
}

func TestRelayForwardsOnlyToKnownNodes(t *testing.T) {
	c := newLone(Saved{})
	c.tick(Hello{Voters: threeVoters}, "n2", "n3")
	c.SetVoters([]string{"n1", "n2"}, "") // Only the group still knows n3.
	for target, want := range map[string]int{"n3": 1, "n4": 0} {
		if got := c.receive(Message{From: "n2", Relay: &Relay{Origin: "n2", Target: target}}); len(got) != want {
			t.Errorf("got the messages %+v for %s, want %d", got, target, want)
		}
	}
}
