package config

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/domain"
)

const webSection = "[program:web]\ncommand=web\n"

// loadMarkedShop loads the sections as an app that this release has deployed.
func loadMarkedShop(t *testing.T, sections string) *Config {
	t.Helper()
	return loadApps(t, 1, "", map[string]string{"shop": string(MarkDomains([]byte(sections)))})
}

// thirdReplica returns a replica of the first program, built from a template that an upgrade has handed over.
func thirdReplica(t *testing.T, c *Config) *process.Spec {
	t.Helper()
	if err := c.AppError("shop"); err != nil {
		t.Fatal(err)
	}
	spec, err := encodeAndDecode(t, c.ReplicaTemplates()[0]).Spec(2, 0)
	if err != nil {
		t.Fatal(err)
	}
	return spec
}

func TestDomainDefaults(t *testing.T) {
	t.Setenv("ZONE", "test")
	c := loadMarkedShop(t, "[program:web]\ncommand=web %(port)d\ndomain=%(program_name)s.%(ENV_ZONE)s, http://b.test/x")
	spec, want := thirdReplica(t, c), []domain.Entry{{Name: "web.test"}, {Name: "b.test", Path: "/x", IsPlain: true}}
	if !slices.Equal(spec.Domains, want) || !slices.Equal(c.Apps[0].Domains(), want) || spec.RequestTimeout != time.Minute {
		t.Errorf("the replica has %+v, and the app %v", spec.Web, c.Apps[0].Domains())
	}
	if spec.Command != "web 15002" || spec.Ready.Target != "tcp://127.0.0.1:15002" || spec.ReadyTimeout != time.Minute {
		t.Errorf("command %q, ready_check %v within %v", spec.Command, spec.Ready, spec.ReadyTimeout)
	}
	if o := c.ReplicaTemplates()[0].ReplicaOptions; !o.HasAutoPort || !o.HasDomain {
		t.Errorf("options = %+v", o)
	}

	spec = thirdReplica(t, loadMarkedShop(t, webSection+"domain=a.test\nport=8000\nready_check=notify\nrequest_timeout=5m"))
	if spec.Replica.Port != 8002 || spec.Ready.Kind != process.CheckNotify || spec.RequestTimeout != 5*time.Minute {
		t.Errorf("port %d, ready_check %v, request_timeout %v", spec.Replica.Port, spec.Ready, spec.RequestTimeout)
	}
}

func TestDomainOfProgramOnOtherNodes(t *testing.T) {
	for option, want := range map[string]time.Duration{"": time.Minute, "request_timeout=5": 5 * time.Second} {
		got := loadMarkedShop(t, webSection+"nodes=other\ndomain=a.test\n"+option).Apps[0].WebPrograms
		if len(got) != 1 || got[0].Name != "web" || len(got[0].Domains) != 1 || got[0].RequestTimeout != want {
			t.Errorf("with %q, the programs are %+v", option, got)
		}
	}
}

func TestDomainErrors(t *testing.T) {
	names := "domain="
	for i := range domain.MaxNamesInApp {
		names += fmt.Sprintf("n%d.test,", i)
	}
	const other = "\n[program:api]\ncommand=api\nnodes=other\n"
	for options, want := range map[string]string{
		"domain=a.*.test":                                "supvisors.conf:5: [program:web] domain: ",
		"domain=a.test\nschedule=@daily":                 "domain: a job",
		"domain=a.test\nrequest_timeout=0":               "request_timeout: ",
		"domain=n%(process_num)d.test":                   "process_num",
		"domain=a.test" + other + "domain=http://A.test": "[program:api] domain: a.test occurs twice",
		"domain=a.test" + other + "domain=a.test:80":     "[program:api] domain: ",
		names + other + "domain=more.test":               "domain: an app can have at most 100 names",
		names + other + "domain=n1.test/api":             "<nil>",
	} {
		if err := loadMarkedShop(t, webSection+options).AppError("shop"); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%.80q: %v; want %q", options, err, want)
		}
	}
}

func TestInvalidDomainGivesOnlyItsCause(t *testing.T) {
	for value, want := range map[string]string{
		"b.test c.test":              "separate entries with commas",
		"http://a.test,\n b.*.test":  "is not a valid wildcard",
		"https://me:hunter2@a.test":  withheldText,
		"a.test\n password: hunter2": withheldText,
	} {
		got := fmt.Sprint(loadMarkedShop(t, "[program:web]\ncommand=web %(port)d\ndomain="+value).AppError("shop"))
		if !strings.Contains(got, want) || strings.Contains(got, "command") {
			t.Errorf("%q: %s; want only %q", value, got, want)
		}
	}
}

func TestDomainWithoutEffect(t *testing.T) {
	const listener = "[eventlistener:mail]\ncommand=mail\nevents=TICK_5\n"
	for _, options := range []string{"domain=a.test\n", "domain=*.%(nothing)s\nrequest_timeout=never\n"} {
		for name, c := range map[string]*Config{
			"outside an app":    loadApps(t, 1, webSection+"replicas=1\n"+options, nil),
			"an event listener": loadMarkedShop(t, listener+options),
			"without the mark":  loadApps(t, 1, "", map[string]string{"shop": webSection + options}),
		} {
			if len(c.Groups) != 1 || !slices.ContainsFunc(c.Warnings, func(p Problem) bool { return p.Key == domainKey }) {
				t.Fatalf("%s: errors %v, warnings %v", name, c.Broken, c.Warnings)
			}
			spec := c.Groups[0].Specs[0]
			if spec.HasDomain() || spec.RequestTimeout != 0 || assignedPort(spec) != 0 || spec.Ready.Kind != process.NoCheck {
				t.Errorf("%s: %q has an effect: %+v", name, options, spec)
			}
		}
	}
}

func TestMarkChangesProgramThatSurvivesDeploys(t *testing.T) {
	const text = webSection + "domain=a.test\nrestart_on_deploy=false\n"
	before := thirdReplica(t, loadApps(t, 1, "", map[string]string{"shop": text}))
	if after := thirdReplica(t, loadMarkedShop(t, text)); after.App.SectionSum == before.App.SectionSum {
		t.Error("the program would keep running without its port")
	}
}

func TestPlanShowsDomains(t *testing.T) {
	old, new := loadMarkedShop(t, webSection+"domain=a.test"), loadMarkedShop(t, webSection+"domain=http://a.test/x")
	want := []string{"domain: https://a.test -> http://a.test/x"}
	if got := ChangedValues(old.Groups[0], new.Groups[0], "web"); !slices.Equal(got, want) {
		t.Errorf("ChangedValues = %q, want %q", got, want)
	}
}

func TestOperatorChangesDomains(t *testing.T) {
	file := func(domains string) []byte { return []byte("[app:shop]\n" + webSection + "domain=" + domains + "\n") }
	marked := func(domains string) AppManifest { return AppManifest{AppFile: MarkDomains(file(domains))} }
	const api, zone = "\n[program:api]\ncommand=api\ndomain=", "\n[app:shop]\nenvironment=ZONE="
	for _, test := range []struct {
		admin, proposed string
		isAllowed       bool
	}{
		{"a.test, b.test", "b.test\nrequest_timeout=300", true},
		{"a.test", "", true},
		{"a.test/x", "A.test/y, a.test", true},
		{"http://a.test", "a.test", true},
		{"http://a.test/x", "http://a.test/y", true},
		{"a.test", "a.test" + api + "a.test/api", true},
		{"a.test, http://a.test/hook", "a.test, http://a.test/hook/v2", true},
		{"b.test, a.%(ENV_ZONE)s" + zone + "test", "a.%(ENV_ZONE)s" + zone + "test", true},
		{"*.a.test", "*.a.test/x, b.a.test", true},
		{"http://*.a.test", "http://b.a.test", true},
		{"*.a.test", "http://b.a.test", false},
		{"http://*.a.test, b.a.test", "http://b.a.test", false},
		{"*.a.test", "a.test", false},
		{"*.a.test", "c.b.a.test", false},
		{"*.a.test", "*.b.a.test", false},
		{"a.test, b.a.test", "*.a.test", false},
		{"", "a.test", false},
		{"a.test", "a.test, www.a.test", false},
		{"a.test", "a.test,\u00a0b.test", false},
		{"a.test", "http://a.test", false},
		{"a.test, http://b.test", "http://a.test", false},
		{"a.test, http://a.test/hook", "http://a.test", false},
		{"a.test", "a.test" + api + "b.test", false},
		{"a.test", "a.test\n[program:api]\ncommand=api\n[program-default]\ndomain=b.test", false},
		{"a.test", "a.test/%(ENV_MORE)s", false},
		{"%(program_name)s.test", api + "%(program_name)s.test", false},
		{"a.%(ENV_ZONE)s" + zone + "test", "a.%(ENV_ZONE)s" + zone + "example", false},
	} {
		err := CheckOperatorChange(marked(test.admin), marked(test.proposed))
		if (err == nil) != test.isAllowed || err != nil && !strings.Contains(err.Error(), "domain: ") {
			t.Errorf("from %q to %q: %v", test.admin, test.proposed, err)
		}
	}
	unmarked := AppManifest{AppFile: file("b.test")}
	if CheckOperatorChange(unmarked, marked("b.test")) == nil {
		t.Error("an operator may enable a name that has no effect in the admin's version")
	}
	if err := CheckOperatorChange(marked("a.test"), unmarked); err != nil {
		t.Errorf("a rollback to a version of an earlier release: %v", err)
	}
}

// FuzzMarkDomains checks that the mark is found again and can be removed, however the file ends.
func FuzzMarkDomains(f *testing.F) {
	for _, end := range []string{"", "domain=a.test", "domain=a.test,\r\n  b.test\r", "[program-default]\ndomain=a\n;"} {
		f.Add([]byte(webSection + end))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		marked := MarkDomains(text)
		if bytes.Equal(marked, text) {
			return
		}
		isFound := hasMarkedDomain(marked)
		if !isFound || !bytes.Equal(UnmarkDomains(marked), text) || !bytes.Equal(MarkDomains(marked), marked) {
			t.Errorf("MarkDomains(%q) = %q", text, marked)
		}
	})
}

// hasMarkedDomain reports whether a domain option takes effect in the stored file of an app.
func hasMarkedDomain(text []byte) bool {
	doc, err := ini.ParseStored(AppFile, string(text))
	return err == nil && doc.Has(domainMark) && findDomainLines(doc) != nil
}

func TestDomainMarkIsStable(t *testing.T) {
	const stored = webSection + "domain=a.test\n[domain-needs-a-newer-supvisors]\n"
	if !thirdReplica(t, loadApps(t, 1, "", map[string]string{"shop": stored})).HasDomain() {
		t.Error("a stored version has lost its domain")
	}
}

func TestMarksInUTF16(t *testing.T) {
	const text = "\ufeff[app:shop]\n" + webSection + "domain=shop.test\nredirect_from=old.test"
	marked := MarkAppFile([]byte(toUTF16(text)))
	hasDomain := hasMarkedDomain(marked)
	_, hasSiteMark := FindSiteOption(marked)
	if !hasDomain || !hasSiteMark {
		t.Errorf("the marks have no effect in %q", marked)
	}
}

func TestAppFileInUTF16WithoutMark(t *testing.T) {
	text := []byte(toUTF16("[app:shop]\n" + webSection))
	if header, err := ReadStoredAppHeader(text); header.Name != "shop" {
		t.Errorf("a stored file has the header %+v and the error %v", header, err)
	}
	if _, err := ReadAppHeader(AppFile, text); err == nil || !strings.Contains(err.Error(), "zero byte") {
		t.Errorf("a new file has the error %v", err)
	}
}
