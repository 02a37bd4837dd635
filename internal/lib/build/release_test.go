package build

import "testing"

func TestIsTooOld(t *testing.T) {
	for version, want := range map[string]bool{
		"0.1.0": true, "0.6.0": true, "0.6.12 (commit 1a2b3c4d5e6f)": true,
		Previous: false, Previous + ".3": false, Version: false, "0.100.0": false, "1.0.0": false, "4.2.5": false,
		"": false, "devel": false,
	} {
		if got := IsTooOld(version); got != want {
			t.Errorf("IsTooOld(%q) = %v, want %v", version, got, want)
		}
	}
}

func TestRelease(t *testing.T) {
	for version, want := range map[string]string{"0.6.0": "0.6", "0.10.2-rc.1": "0.10", "0.7": "0.7", "": ""} {
		if got := Release(version); got != want {
			t.Errorf("Release(%q) = %q, want %q", version, got, want)
		}
	}
}
