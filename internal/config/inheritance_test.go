package config

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// shopSite is an appSite that lets a test adjust the source of the app shop.
type shopSite struct {
	appSite
	adjust func(shop *AppSource)
}

func (s shopSite) Apps(head *Config) []AppSource {
	apps := s.appSite.Apps(head)
	s.adjust(&apps[slices.IndexFunc(apps, func(a AppSource) bool { return a.Name == "shop" })])
	return apps
}

func asNewDraft(shop *AppSource) { shop.IsDraft = true }

func asInstalled(shop *AppSource) { shop.InheritanceFile = filepath.Join(shop.Dir, "inheritance") }

const billing = "[program:billing]\ncommand=billing %(ENV_A)s %(ENV_B)s\n"

// appFiles returns the files of a node with its own sections and the app shop, whose program has the given options.
func appFiles(own, options string) map[string]string {
	text := "[app:shop]\nuser=1234\n[program:web]\ncommand=web\n" + options
	return map[string]string{conf: takesSets + own, "apps/shop/" + AppFile: string(MarkAppFile([]byte(text)))}
}

func loadShop(t *testing.T, dir string, cache *AppCache, adjust func(*AppSource)) (*Config, App) {
	t.Helper()
	for _, name := range []string{"A", "B", "C", "HOME", "LC_TIME"} {
		t.Setenv(name, "value-of-"+name)
	}
	site := shopSite{appSite: appSite{version: 1}, adjust: adjust}
	c, err := Load(filepath.Join(dir, conf), Flags{Site: site, AppCache: cache}, nil)
	if err != nil {
		t.Fatal(err)
	}
	shop, _ := c.App("shop")
	return c, shop
}

func TestNewVersionInheritsNoVariableOfOtherSections(t *testing.T) {
	for _, test := range []struct{ own, shop, blog, want string }{
		{own: billing, want: "A B"},
		{own: "[DEFAULT]\nenvironment=X=%(ENV_A)s\n[program:x]\ncommand=x\n", want: "A"},
		{own: "[program:x]\ncommand=x %(ENV_HOME)s %(ENV_LC_TIME)s\n"},
		{own: "[supervisord]\nenvironment=A=%(ENV_A)s,X=%(ENV_C)s\n" + billing, want: "B C"},
		{own: "[supervisord]\nenvironment=A=%(ENV_A)s\n[user:ops]\nrole=admin\npassword=%(ENV_A)s\n", want: "A"},
		{blog: "command=web %(ENV_A)s\n; %(ENV_B)s\n", want: "A"},
		{shop: "environment=X=%(ENV_A)s\n"},
	} {
		files := appFiles(test.own, test.shop)
		files["apps/blog/"+AppFile] = "[app:blog]\nuser=1234\n[program:web]\ncommand=web\n" + test.blog
		c, _ := loadShop(t, folder(t, files), nil, asNewDraft)
		if err := c.AppError("shop"); err != nil {
			t.Fatalf("%+v: %v", test, err)
		}
		group, _ := c.Group("shop")
		replica, err := group.Replicated[0].Spec(1, 0)
		if got := strings.Join(replica.App.Withheld, " "); err != nil || got != test.want {
			t.Errorf("%+v: a replica lacks %q, with the error %v", test, got, err)
		}
	}
}

func TestStoredVersionKeepsWhatItHad(t *testing.T) {
	asRollback := func(shop *AppSource) {
		asInstalled(shop)
		asNewDraft(shop)
	}
	for _, test := range []struct{ name, stored, want string }{
		{name: "a version of an earlier release"},
		{name: "B is new", stored: `{"inherited": ["A"]}`, want: "B"},
		{name: "the section for C is gone", stored: `{"inherited": ["A", "B"], "withheld": ["C", "GONE"]}`, want: "C"},
		{name: "a damaged file", stored: "{", want: "A B"},
	} {
		files := appFiles(billing, "")
		if test.stored != "" {
			files["apps/shop/inheritance"] = test.stored
		}
		for _, adjust := range []func(*AppSource){asInstalled, asRollback} {
			if _, shop := loadShop(t, folder(t, files), nil, adjust); strings.Join(shop.Withheld, " ") != test.want {
				t.Errorf("%s: the version lacks %q, want %q", test.name, shop.Withheld, test.want)
			}
		}
	}

	files := appFiles(billing, "")
	files["apps/shop/"+AppFile] = string(WithoutDataMark([]byte(files["apps/shop/"+AppFile])))
	if _, shop := loadShop(t, folder(t, files), nil, asNewDraft); shop.Withheld != nil {
		t.Errorf("on a new node, the version of an earlier release lacks %q", shop.Withheld)
	}
}

func TestWithheldVariablesChangeNoHashAndNoComparison(t *testing.T) {
	dir := folder(t, appFiles(billing, ""))
	before, _ := loadShop(t, dir, nil, asInstalled)
	after, _ := loadShop(t, dir, nil, asNewDraft)
	old, _ := before.Group("shop")
	new, _ := after.Group("shop")
	if !sameGroup(old, new) || !bytes.Equal(HashGroup(old), HashGroup(new)) {
		t.Error("the groups differ")
	}
}

func TestAppCacheNoticesNewUseOfVariable(t *testing.T) {
	files, cache := appFiles("", ""), new(AppCache)
	files["apps/shop/inheritance"] = "{}"
	dir := folder(t, files)
	loadShop(t, dir, cache, asInstalled)
	if err := os.WriteFile(filepath.Join(dir, conf), []byte(takesSets+billing), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, shop := loadShop(t, dir, cache, asInstalled); !slices.Equal(shop.Withheld, Variables{"A", "B"}) {
		t.Errorf("the version lacks %q, want A and B", shop.Withheld)
	}
}

func TestDraftGetsOnlyWhatItMayAskFor(t *testing.T) {
	for _, test := range []struct {
		options     string
		mayAskFor   Variables
		wantGranted Variables
		isRefused   bool
	}{
		{options: "environment=X=%(ENV_A)s", mayAskFor: Variables{"A", "B"}, wantGranted: Variables{"A"}},
		{options: "environment=X=%(ENV_A)s", mayAskFor: Variables{"B"}, isRefused: true},
		{options: "environment=A=own\ndirectory=/%(ENV_A)s", mayAskFor: Variables{"A"}},
	} {
		c, shop := loadShop(t, folder(t, appFiles(billing, test.options)), nil, func(shop *AppSource) {
			shop.IsDraft = true
			shop.MayAskFor = test.mayAskFor
		})
		err := c.AppError("shop")
		isRefused := err != nil && strings.Contains(err.Error(), "A is withheld")
		if isRefused != test.isRefused || !slices.Equal(shop.Granted, test.wantGranted) {
			t.Errorf("%+v: the draft gets %q, and the error %v", test, shop.Granted, err)
		}
	}
}

func TestOperatorVariables(t *testing.T) {
	const admin = `[app:shop]
prepare=build %(ENV_BUILD)s
[program-default]
directory=%(ENV_DEFAULT)s
[program:root]
user=root
command=backup %(ENV_ROOT)s
[notify:chat]
url=%(ENV_HOOK)s
[program:web]
command=web %(ENV_WEB)s
`
	const all = "BUILD DEFAULT HOOK ROOT WEB"
	for added, want := range map[string]string{
		"":                          all,
		"environment=X=%(ENV_NEW)s": all,
		"[program:new]\ncommand=new %(ENV_BUILD)s %(ENV_DEFAULT)s %(ENV_WEB)s": all,
		"environment=X=%(ENV_HOOK)s":              "BUILD DEFAULT ROOT WEB",
		"[program:new]\ncommand=new %(ENV_ROOT)s": "BUILD DEFAULT HOOK WEB",
	} {
		got := OperatorVariables(AppManifest{AppFile: []byte(admin)}, AppManifest{AppFile: []byte(admin + added)})
		if strings.Join(got, " ") != want {
			t.Errorf("with %q, an operator may ask for %q, want %q", added, got, want)
		}
	}
	if got := OperatorVariables(nil, AppManifest{AppFile: []byte(admin)}); got != nil {
		t.Errorf("without the version of an admin, an operator may ask for %q", got)
	}
}
