package config

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/domain"
)

const staticSection = "[program:web]\nstatic=dist/\n"

// loadSite loads the sections as an app that this release has deployed.
func loadSite(t *testing.T, sections string) *Config {
	t.Helper()
	return loadApps(t, 1, "", map[string]string{"shop": string(MarkAppFile([]byte(sections)))})
}

func TestStaticDefaults(t *testing.T) {
	for _, sections := range []string{
		staticSection + "fallback=/index.html\n",
		"[program-default]\ncommand=web\nfallback=index.html\n[program:web]\ncommand=\nstatic=%(here)s/dist\n",
	} {
		c := loadSite(t, sections)
		spec := thirdReplica(t, c)
		want := process.Static{Folder: spec.App.Folder + "/dist", Fallback: "index.html"}
		if spec.Static != want || spec.Ready.Target != "tcp://127.0.0.1:15002" || len(c.ReplicaTemplates()) != 1 {
			t.Errorf("%q gives %+v, and the ready_check %v", sections, spec.Static, spec.Ready)
		}
	}
}

func TestRedirectsAreNamesOfTheApp(t *testing.T) {
	const options = "domain=a.test/x, b.test\nredirect_from=WWW.test, http://old.test\n"
	want := []domain.Entry{
		{Name: "a.test", Path: "/x"}, {Name: "b.test"},
		{Name: "www.test", RedirectTo: "a.test"}, {Name: "old.test", IsPlain: true, RedirectTo: "a.test"},
	}
	here := loadSite(t, webSection+options)
	if got := thirdReplica(t, here).Domains; !slices.Equal(got, want) {
		t.Errorf("the replica has %v", got)
	}
	if got := loadSite(t, webSection+"nodes=other\n"+options).Apps[0].Domains(); !slices.Equal(got, want) {
		t.Errorf("a node without the program has %v", got)
	}
	before := loadSite(t, webSection+"domain=a.test/x, b.test")
	lines := ChangedValues(before.Groups[0], here.Groups[0], "web")
	if !slices.Equal(lines, []string{"redirect_from: (none) -> https://www.test, http://old.test"}) {
		t.Errorf("the plan has %q", lines)
	}
	if got := thirdReplica(t, loadSite(t, webSection+"domain=http://a.test\nredirect_from=b.test")); !got.Domains[1].IsPlain {
		t.Error("the redirect to a plain entry needs a certificate")
	}
}

func TestSiteOptionErrors(t *testing.T) {
	const served, other = webSection + "domain=a.test\n", "\n[program:api]\ncommand=api\nnodes=other\n"
	names := "redirect_from="
	for i := range domain.MaxNamesInApp {
		names += fmt.Sprintf("n%d.test,", i)
	}
	for sections, want := range map[string]string{
		staticSection + "command=web":                                "static: static conflicts with command",
		staticSection + "schedule=@daily":                            "static: a job",
		staticSection + "sockets=tcp://127.0.0.1:80":                 "remove sockets",
		staticSection + "fallback=../supvisors.conf":                 "fallback: '../supvisors.conf' is not a file",
		webSection + "fallback=index.html":                           "fallback: it has no effect without static",
		"[program:web]\nstatic=../../logs":                           "is outside the app",
		"[program:web]\nstatic=/etc":                                 "is outside the app",
		"[program:web]\nstatic=%(shared)s/media":                     "<nil>",
		"[program:web]\nstatic=.":                                    "<nil>",
		webSection + "redirect_from=b.test":                          "redirect_from: it redirects to the first name",
		served + "redirect_from=*.test":                              "is a wildcard",
		webSection + "domain=*.a.test\nredirect_from=a.test":         "cannot lead to a wildcard",
		served + "redirect_from=b.test/x":                            "redirect_from: b.test/x has a path",
		served + "redirect_from=a.test":                              "a.test is in redirect_from",
		served + "redirect_from=b.test" + other + "domain=b.test/x":  "b.test is in redirect_from",
		served + other + "domain=b.test\nredirect_from=a.test":       "a.test is in redirect_from",
		served + other + "domain=b.test\nredirect_from=www.test:443": "[program:api] redirect_from: ",
		served + names: "at most 100 names",
	} {
		got := fmt.Sprint(loadSite(t, sections).AppError("shop"))
		if !strings.Contains(got, want) || strings.Contains(got, "does not specify a command") {
			t.Errorf("%.100q: %s; want %q", sections, got, want)
		}
	}
	unmarked := loadApps(t, 1, "", map[string]string{"shop": staticSection})
	if got := fmt.Sprint(unmarked.AppError("shop")); !strings.Contains(got, "deploy the app again") {
		t.Errorf("without the mark: %s", got)
	}
}

// TestSiteOptionsWithoutEffect checks the files that earlier releases have accepted with a warning.
func TestSiteOptionsWithoutEffect(t *testing.T) {
	for _, key := range siteOptions {
		section := webSection + "domain=a.test\n" + key + "=/%(nothing)s\n"
		for name, c := range map[string]*Config{
			"outside an app":   loadApps(t, 1, section, nil),
			"without the mark": loadMarkedShop(t, section),
		} {
			if len(c.Groups) != 1 || !slices.ContainsFunc(c.Warnings, func(p Problem) bool { return p.Key == key }) {
				t.Fatalf("%s %s: errors %v, warnings %v", key, name, c.Broken, c.Warnings)
			}
			if spec := c.Groups[0].Specs[0]; spec.IsStatic() || len(spec.Domains) > 1 {
				t.Errorf("%s %s has an effect: %+v", key, name, spec)
			}
		}
	}
}

func TestOperatorChangesSiteOptions(t *testing.T) {
	file := func(options string) []byte { return []byte("[app:shop]\n[program:web]\n" + options + "\n") }
	const site = "command=web\ndomain=a.test\nredirect_from=b.test"
	admin := AppManifest{AppFile: MarkAppFile(file(site))}
	for options, isAllowed := range map[string]bool{
		"static=dist\nfallback=index.html\ndomain=a.test":         true,
		"command=web\ndomain=b.test\nredirect_from=a.test":        true,
		"command=web\ndomain=a.test\nredirect_from=http://b.test": false,
		site + ", c.test": false,
	} {
		err := CheckOperatorChange(admin, AppManifest{AppFile: MarkAppFile(file(options))})
		if (err == nil) != isAllowed {
			t.Errorf("%q: %v", options, err)
		}
	}
	if CheckOperatorChange(AppManifest{AppFile: MarkDomains(file(site))}, admin) == nil {
		t.Error("an operator may enable a name that has no effect in the admin's version")
	}
}

func TestRenamedAppDropsRedirects(t *testing.T) {
	merged, err := MergeAppLayers([]AppLayer{
		{Path: AppFile, Text: []byte("[app:shop]\n" + staticSection + "domain=a.test\nredirect_from=www.test\n")},
		{Path: "staging.conf", Text: []byte("[app:staging]\n[program:web]\ndomain=staging.test\n")},
	})
	if text := string(merged.Text); err != nil || strings.Contains(text, "www.test") || !strings.Contains(text, "dist/") {
		t.Errorf("the merged file is %q, %v", text, err)
	}
}

func TestSiteMarkIsStable(t *testing.T) {
	const written = staticSection + "domain=a.test\n"
	const stored = written + "\n# Supvisors applies its rules for declared data to this version.\n" +
		"\n[domain-needs-a-newer-supvisors]\n" +
		"\n[program:static-and-redirect_from-need-a-newer-supvisors]\nreplicas=upgrade-this-node\n"
	marked := MarkAppFile([]byte(written))
	if string(marked) != stored || !bytes.Equal(MarkAppFile(marked), marked) || string(UnmarkAppFile(marked)) != written {
		t.Errorf("the marked file is %q", marked)
	}
}
