package config

import (
	"path/filepath"
	"strings"
	"testing"
)

// draftSite is an appSite whose versions are all drafts.
type draftSite struct{ appSite }

func (s draftSite) Apps(head *Config) []AppSource {
	apps := s.appSite.Apps(head)
	for i := range apps {
		apps[i].IsDraft = true
	}
	return apps
}

func TestCredentialsAreWithheldFromApps(t *testing.T) {
	for _, name := range []string{"A", "B", "API_TOKEN"} {
		t.Setenv(name, "value")
	}
	const login = "[user:ops]\nrole=admin\npassword=%(ENV_A)s\n"
	for _, test := range []struct{ own, want string }{
		{own: login, want: "A"},
		{own: "[supervisord]\nenvironment=A=%(ENV_B)s,C=\"x %(ENV_B)s\",D=%(here)s/value\n" + login, want: "A B C"},
		{own: "[notify:x]\nurl=https://%(ENV_B)s/hooks/%(ENV_A)s\n", want: "A"},
		{own: "[notify:x]\ncommand=send %(ENV_A)s %(ENV_API_TOKEN)s\n", want: "API_TOKEN"},
		{own: "[program:x]\ncommand=x https://%(ENV_B)s:%(ENV_A)s@host\n", want: "A"},
		{own: "[program:x]\ncommand=x %(ENV_A)s\nenvironment=C=%(ENV_B)s\n"},
	} {
		c := loadApps(t, 1, test.own, map[string]string{
			"shop": "[program:web]\ncommand=web %(ENV_A)s",
			"blog": "[program:web]\ncommand=web",
		})
		if got := strings.Join(c.Credentials, " "); got != test.want {
			t.Errorf("%q: got the credentials %q, want %q", test.own, got, test.want)
		}
		isWithheld := strings.HasPrefix(test.want+" ", "A ")
		shop, _ := c.App("shop")
		if err := c.AppError("shop"); err != nil || (strings.Join(shop.Granted, " ") == "A") != isWithheld {
			t.Errorf("%q: an installed app with a placeholder for A gets %q, and the error %v", test.own, shop.Granted, err)
		}
		drafts, err := Load(filepath.Join(c.Here, conf), Flags{Site: draftSite{appSite{version: 2}}}, nil)
		if err != nil {
			t.Fatal(err)
		}
		if err := drafts.AppError("shop"); (err != nil) != isWithheld {
			t.Errorf("%q: a draft with a placeholder for A has the error %v", test.own, err)
		}
		blog, _ := c.Group("blog")
		for _, v := range blog.Specs[0].Environment {
			if v.Name == "A" || v.Name == "C" {
				t.Errorf("%q: an app inherits %s", test.own, v.Name)
			}
		}
	}
}
