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
