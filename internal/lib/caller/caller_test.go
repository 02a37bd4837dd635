package caller

import "testing"

func TestMay(t *testing.T) {
	for _, tt := range []struct {
		programs, name string
		want           bool
	}{
		{"", "vault", true},
		{"", "vault:*", true},
		{"shop:*,cat", "cat", true},
		{"shop:*,cat", "shop:web", true},
		{"shop:*,cat", "vault", false},
		{"shop:*,cat", "cat:other", false},
		{"shop:*,cat", "shop:*", true},
		{"shop:*,cat", "cat:*", false},
		{"shop:*", "shop", true}, // shop:shop is shown as shop
		{"shop:?", "shop:*", false},
		{"*,!shop:db", "shop:*", false},
		{"*,!shop:*", "shop", false},
		{"*,!shop:db", "shop:web", true},
	} {
		if got := (Caller{Programs: tt.programs}).MayAccess(tt.name); got != tt.want {
			t.Errorf("programs=%s, %s: %v", tt.programs, tt.name, got)
		}
	}
}

func TestString(t *testing.T) {
	for want, c := range map[string]Caller{
		"": {}, "ops": {User: "ops"}, "ops from 10.0.0.7": {User: "ops", Address: "10.0.0.7"},
		"memmon (root from unix)": {User: "root", Address: Unix, Program: "memmon"},
		"set 2":                   {Rollout: "set 2"},
		"release 2 of shop (shop.tgz), ann from unix": {
			User:    "ann",
			Address: Unix,
			Rollout: "release 2 of shop (shop.tgz)",
		},
	} {
		if got := c.String(); got != want {
			t.Errorf("%+v is %q, want %q", c, got, want)
		}
	}
}
