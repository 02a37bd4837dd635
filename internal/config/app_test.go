package config

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

// appSite is a Site whose apps are the folders in apps/ next to the configuration file.
type appSite struct {
	folderSite
	version int
}

func (s appSite) Apps(head *Config) (apps []AppSource) {
	dirs, _ := filepath.Glob(filepath.Join(head.Here, "apps", "*"))
	for _, dir := range dirs {
		name := filepath.Base(dir)
		apps = append(apps, AppSource{Name: name, Version: s.version, Dir: dir, DefaultPath: "/srv/" + name})
	}
	return apps
}

// loadApps loads a node with its own sections and some apps. The text of an app continues its [app:x] section.
func loadApps(t *testing.T, version int, own string, apps map[string]string) *Config {
	t.Helper()
	files := map[string]string{conf: takesSets + own}
	for name, text := range apps {
		files["apps/"+name+"/"+AppFile] = "[app:" + name + "]\nuser=1234\n" + text
	}
	c, err := Load(filepath.Join(folder(t, files), conf), Flags{Site: appSite{version: version}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

const shopApp = `environment=DATA="%(here)s/data"
env_files=.env
[program-default]
startsecs=4
[program:web]
command=./bin/web %(ENV_DATA)s %(port)d
port=8000
env_files=-web.env
depends_on=db
[program:db]
command=db
[program:elsewhere]
command=other
nodes=other
[eventlistener:mail]
command=mail
events=TICK_5
[template:up]
source=conf/up.tmpl
target=up.conf
[notify:ops]
command=mail
`

func TestAppPrograms(t *testing.T) {
	const own = "[program-default]\nstopwaitsecs=77\n[program:web]\ncommand=own\n[program:db]\ncommand=own\ndepends_on=web\n"
	c := loadApps(t, 7, own, map[string]string{"shop": shopApp, "blog": shopApp[strings.Index(shopApp, "[program:db]"):]})
	if err := c.BrokenError(); err != nil {
		t.Fatal(err)
	}
	g, _ := c.Group("shop")
	web := g.Specs[0]
	wantUID := -1
	if c.RunsAsRoot() {
		wantUID = 1234
	}
	for _, tc := range []struct{ got, want any }{
		{got: c.AppGroups("shop"), want: "[shop.mail shop]"},
		{got: len(g.Specs), want: 2},
		{got: web.Command, want: "./bin/web /srv/shop/releases/7/data 8000"},
		{got: web.Directory, want: "/srv/shop/releases/7"},
		{got: web.UID, want: wantUID},
		{got: web.Stdout.File, want: "/srv/shop/logs/web_0-stdout.log"},
		{got: web.EnvFiles, want: "[{/srv/shop/releases/7/.env false} {/srv/shop/releases/7/web.env true}]"},
		{got: web.Dependencies, want: "[shop:db]"},
		{got: []int{web.StartSecs, web.StopWaitSecs, web.Replica.Version}, want: "[4 30 7]"},
		{got: environmentByName(web)[process.ReleaseVariable].Reveal(), want: 7},
		{got: c.Templates[1].Source, want: c.Here + "/apps/shop/conf/up.tmpl"},
		{got: c.Templates[1].Target, want: "/srv/shop/releases/7/up.conf"},
		{got: c.Notify[1].Name, want: "shop:ops"},
	} {
		if fmt.Sprint(tc.got) != fmt.Sprint(tc.want) {
			t.Errorf("got %v, want %v", tc.got, tc.want)
		}
	}
	again, err := encodeAndDecode(t, g.Replicated[0]).Spec(0, 0)
	if err != nil || !again.Equal(*web) {
		t.Errorf("the template yields %+v, %v; want %+v", again, err, web)
	}
	restored, err := Restore(encodeAndDecode(t, c.Save()), c.Path, Flags{})
	if err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(restored.Apps, c.Apps) || !reflect.DeepEqual(Diff(c, restored), Changes{}) {
		t.Errorf("restored apps: %+v, changes: %+v", restored.Apps, Diff(c, restored))
	}
}

func encodeAndDecode[T any](t *testing.T, value T) (result T) {
	t.Helper()
	data, err := json.Marshal(value)
	if err == nil {
		err = json.Unmarshal(data, &result)
	}
	if err != nil {
		t.Fatal(err)
	}
	return result
}

func TestBrokenApp(t *testing.T) {
	const web = "[program:web]\ncommand=web\n"
	for _, tc := range []struct{ own, app, want string }{
		{app: web + "stopwaitsecs=soon", want: "shop/supvisors.conf:5: [program:web] stopwaitsecs"},
		{app: "no option", want: "shop/supvisors.conf:3"},
		{app: "shared=a/../../b", want: "not inside"},
		{app: "shared=log/,log/a", want: "overlap"},
		{app: "path=here", want: "absolute"},
		{app: "[program:..]", want: "needs a name"},
		{app: "[group:g]", want: "cannot have this section"},
		{app: "[DEFAULT]\nuser=root", want: "cannot have this section"},
		{app: web + web + "nodes=a", want: "cannot repeat"},
		{app: web + "depends_on=web", want: "wait for each other"},
		{app: web + "depends_on=none", want: "there is no program"},
		{app: "[template:t]\nsource=../t\ntarget=t", want: "inside the app's folder"},
		{own: "[program:shop]\ncommand=own\n", app: web, want: "in use for [program:shop]"},
		{own: "[release:old]\npath=/srv/shop/old\n", app: web, want: "the path of old"},
		{own: web + "replicas=2\nport=8000\n", app: web + "port=8001", want: "overlap those of web"},
	} {
		c := loadApps(t, 1, tc.own, map[string]string{"shop": tc.app, "blog": web})
		if err := c.AppError("shop"); err == nil || !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%q: got %v, want %q", tc.app, err, tc.want)
		}
		isBroken := func(g Group) bool { return c.GroupError(g.Name) != nil }
		if len(c.Groups) != 1+strings.Count(tc.own, "[program") || slices.ContainsFunc(c.Groups, isBroken) {
			t.Errorf("%q affects other groups: %v", tc.app, c.BrokenError())
		}
	}
}

func TestSurvivesDeploy(t *testing.T) {
	const proxy = "[program:proxy]\ncommand=%(here)s/proxy\nrestart_on_deploy=false\n"
	load := func(version int, text string) *process.Spec {
		return loadApps(t, version, "", map[string]string{"shop": text}).Groups[0].Specs[0]
	}
	for text, want := range map[string]bool{
		proxy:                                    true,
		"prepare=make\n" + proxy + "replicas=3":  true,
		proxy + "startsecs=2":                    false,
		proxy + "[program-default]\nstartsecs=2": false,
		"environment=A=1\n" + proxy:              false,
	} {
		if got := load(1, proxy).SurvivesDeploy(load(2, text)); got != want {
			t.Errorf("%q: got %v, want %v", text, got, want)
		}
	}
}

func FuzzAppFile(f *testing.F) {
	f.Add([]byte("[app:shop]\n" + shopApp))
	f.Fuzz(func(t *testing.T, text []byte) {
		if _, err := ReadAppHeader(AppFile, text); err != nil {
			return
		}
		if err := CheckOperatorChange(AppManifest{AppFile: text}, AppManifest{AppFile: text}); err != nil {
			t.Errorf("an operator may not deploy the admin's own file: %v", err)
		}
	})
}

func TestSharedPathsOutliveVersions(t *testing.T) {
	const proxy = `[program:proxy]
command=nginx
restart_on_deploy=false
restart_on_change=run/up.conf
sockets=unix://%(here)s/run/proxy.sock
[template:up]
source=up.tmpl
target=run/up.conf
`
	for shared, folder := range map[string]string{"run/": "shared", "ru/": "releases/2"} {
		apps := map[string]string{"shop": "shared=" + shared + "\n" + proxy}
		old, next := loadApps(t, 1, "", apps), loadApps(t, 2, "", apps)
		if err := next.AppError("shop"); err != nil {
			t.Fatal(err)
		}
		spec := next.Groups[0].Specs[0]
		want := "/srv/shop/" + folder + "/run/up.conf"
		if target := next.Templates[0].Target; target != want || spec.OnChange[0] != want {
			t.Errorf("shared=%s: the template writes %s and the proxy watches %s, want %s", shared, target, spec.OnChange, want)
		}
		if got, want := old.Groups[0].Specs[0].SurvivesDeploy(spec), folder == "shared"; got != want {
			t.Errorf("shared=%s: SurvivesDeploy = %v, want %v", shared, got, want)
		}
	}
}

func TestSharedPlaceholder(t *testing.T) {
	const app = "path=/opt/shop\nenvironment=DB=%(shared)s/db\n[program:web]\ncommand=web %(shared)s %(ENV_DB)s\n"
	c := loadApps(t, 7, "", map[string]string{"shop": app})
	if err := c.BrokenError(); err != nil {
		t.Fatal(err)
	}
	g, _ := c.Group("shop")
	added, err := g.Replicated[0].Spec(3, 0)
	if err != nil {
		t.Fatal(err)
	}
	if want := "web /opt/shop/shared /opt/shop/shared/db"; g.Specs[0].Command != want || added.Command != want {
		t.Errorf("got the commands %q and %q, want %q", g.Specs[0].Command, added.Command, want)
	}
}
