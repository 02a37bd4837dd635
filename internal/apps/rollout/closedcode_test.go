package rollout

import "testing"

func TestOnlyNewAppsGetClosedCode(t *testing.T) {
	for _, test := range []struct {
		from Version
		want bool
	}{
		{want: true},
		{from: Version{Number: 1, App: AppVersion{HasClosedCode: true}}, want: true},
		{from: Version{Number: 1, App: AppVersion{HasSafeModes: true}}, want: false},
	} {
		r := Rollout{From: test.from}
		r.numberAppVersion()
		if got := r.To.App.HasClosedCode; got != test.want {
			t.Errorf("the version after %+v has closed code: got %t, want %t", test.from, got, test.want)
		}
	}
}
