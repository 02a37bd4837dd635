package settings

import "testing"

func TestLaterDeployKeepsSettings(t *testing.T) {
	password := Record{Key: Key{Application: "shop", Kind: Secret, Name: "PASSWORD"}, Secret: "x", Clock: 10}
	reset := Record{Key: Key{Application: "shop", Kind: Reset}, Clock: 20}
	deploy := func(clock int64, known ...Record) Record {
		r, _ := NewSet(known).MarkDeployed("shop", clock)
		r.Clock = clock
		return r
	}
	for name, test := range map[string]struct {
		own      Record
		received []Record
		isKept   bool
	}{
		"the deploy is later":             {own: deploy(30, password), received: []Record{reset}, isKept: true},
		"the undeploy is later":           {own: deploy(15, password), received: []Record{reset}},
		"the deploy knew of the undeploy": {own: deploy(30, reset), received: []Record{reset}},
		"the other side has begun anew":   {own: deploy(30, password), received: []Record{reset, deploy(40, reset)}},
	} {
		s := NewSet([]Record{password, test.own})
		s, _ = s.Merge(append(test.received, s.Rescue(test.received, nil)...))
		if got, _ := s.Get(password.Key); (got.Secret == password.Secret) != test.isKept {
			t.Errorf("%s: the settings are %v", name, s.All())
		}
	}
}

// meet gives each of two sets the records of the other, as nodes do until they agree.
func meet(a, b *Set) {
	for range 2 {
		for _, pair := range [][2]*Set{{a, b}, {b, a}} {
			own, received := pair[0], pair[1].All()
			*own, _ = own.Merge(append(received, own.Rescue(received, nil)...))
		}
	}
}

func TestRemovedSecretOutlivesUndeploy(t *testing.T) {
	key := Key{Application: "shop", Kind: Secret, Name: "PASSWORD"}
	set := func(clock int64) Record { return Record{Key: key, Secret: "x", Clock: clock, Node: "n2"} }
	removal := Record{Key: key, IsRemoved: true, Clock: 15, Node: "n1"}
	reset := func(clock int64) Record {
		return Record{Key: Key{Application: "shop", Kind: Reset}, Clock: clock, Node: "n1"}
	}
	deployed := Record{Key: Key{Application: "shop", Kind: Deployed}, Value: "0", Clock: 30, Node: "n2"}
	other := Record{Key: Key{Application: "shop", Kind: Secret, Name: "OTHER"}, Secret: "y", Clock: 5, Node: "n1"}
	for name, test := range map[string]struct {
		// sides lists what each side of the partition writes.
		sides  [3][]Record
		isKept bool
	}{
		"removed before the undeploy":    {sides: [3][]Record{{removal, reset(20)}, {deployed}}},
		"removed before two undeploys":   {sides: [3][]Record{{removal, reset(20), reset(25)}, {deployed}}},
		"removed on a third side":        {sides: [3][]Record{{reset(20)}, {deployed}, {removal}}},
		"removed on one deploying side":  {sides: [3][]Record{{reset(20)}, {deployed}, {removal, deployed}}},
		"set again before the undeploy":  {sides: [3][]Record{{removal, reset(20)}, {set(17), deployed}}, isKept: true},
		"set again after the undeploy":   {sides: [3][]Record{{removal, reset(20)}, {set(21), deployed}}, isKept: true},
		"set again, and never deployed":  {sides: [3][]Record{{removal, reset(20)}, {set(17)}}},
		"never removed, and so it stays": {sides: [3][]Record{{reset(20)}, {deployed}}, isKept: true},
	} {
		for _, order := range [][3]int{{0, 1, 2}, {0, 2, 1}, {1, 2, 0}} {
			var sides [3]Set
			for i, written := range test.sides {
				sides[i] = NewSet([]Record{other, set(10)})
				for _, r := range written {
					sides[i], _ = sides[i].Merge(append(sides[i].KeepRemovals(r), r))
				}
			}
			meet(&sides[order[0]], &sides[order[1]])
			meet(&sides[order[1]], &sides[order[2]])
			meet(&sides[order[0]], &sides[order[1]])
			for i, s := range sides {
				_, isKept := s.Get(key)
				_, hasOther := s.Get(other.Key)
				if _, isDeployed := s.Get(deployed.Key); isKept != test.isKept || hasOther != isDeployed {
					t.Errorf("%s, in the order %v: side %d has %v", name, order, i, s.All())
				}
			}
		}
	}
}

func TestKeptRemovalWaitsForRunningDeploy(t *testing.T) {
	key := Key{Application: "shop", Kind: Secret, Name: "PASSWORD"}
	reset := Record{Key: Key{Application: "shop", Kind: Reset}, Clock: 20}
	kept := NewSet([]Record{{Key: key, IsRemoved: true, Clock: 15}}).KeepRemovals(reset)
	deploying := NewSet([]Record{{Key: key, Secret: "set again", Clock: 17}})
	if len(kept) != 1 || !deploying.MustPostpone(kept[0], 30) {
		t.Errorf("the removals %v replace a later value that the deploy may still rescue", kept)
	}
}
