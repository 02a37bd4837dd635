package clustertest

import "testing"

// TestManyOrders runs the ManyProcesses scenario. Half of the runs include in-place upgrades.
func TestManyOrders(t *testing.T) {
	for n := range uint64(*seeds) / 10 {
		s := ManyProcesses{Seed: *first + n, Quiet: true, Upgrades: int(n%2) * 997}
		if _, err := s.Run(); err != nil {
			t.Fatalf("-first %d: %v", s.Seed, err)
		}
	}
}
