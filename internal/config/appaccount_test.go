package config

import (
	"regexp"
	"strings"
	"testing"
)

func TestAccountOf(t *testing.T) {
	valid := regexp.MustCompile(`^sv-[a-z0-9_-]{1,29}$`)
	long := strings.Repeat("a", 63)
	owners := map[string]string{}
	for _, app := range []string{"shop", "Shop", "SHOP", "1", "_", long[:29], long[:30], long + "1", long + "2"} {
		name := AccountOf(app).Name
		if !valid.MatchString(name) || owners[name] != "" {
			t.Errorf("%s gets the account %q, which is invalid or belongs to %q", app, name, owners[name])
		}
		owners[name] = app
	}
}
