package config

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"
)

// sampleLine matches a section header or option in the sample configuration, even if it is commented out.
var sampleLine = regexp.MustCompile(`(?m)^;?(\[.+\]$|[a-z_.]+ ?=.*)`)

// sampleWith returns the sample configuration with the selected lines enabled.
func sampleWith(wanted func(line string) bool) string {
	all := strings.Replace(Sample(), "apis=supvisors ", "apis=supvisors,device,agent ", 1)
	return sampleLine.ReplaceAllStringFunc(all, func(line string) string {
		if bare := strings.TrimPrefix(line, ";"); wanted(bare) {
			return bare
		}
		return line
	})
}

// ofThisHost matches the warnings about a release that this host does not have.
var ofThisHost = regexp.MustCompile(
	`\[release:shop\] (path: .* is not a folder|user: set this option|programs: no process matches)`)

// loadSample reads a sample in a directory with the files that it names.
func loadSample(t *testing.T, dir, text string) *Config {
	t.Helper()
	for _, name := range []string{"rules/r.xml", "conf.d/a.conf", "plant.png", "plant.css"} {
		if err := errors.Join(os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700),
			os.WriteFile(filepath.Join(dir, name), nil, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	path := filepath.Join(dir, "supervisord.conf")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	c, err := Load(path, Flags{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, w := range c.Warnings {
		if !ofThisHost.MatchString(w.String()) {
			t.Errorf("warning: %s", w)
		}
	}
	c.Path, c.Here, c.source, c.Warnings = "", "", nil, nil
	return c
}

// Every option of the sample is known and has a value that is valid.
func TestSample(t *testing.T) {
	loadSample(t, t.TempDir(), Sample())
	// These options conflict with command and cluster_secret, or need a file with a secret.
	one := regexp.MustCompile(`^(url|cluster_secret_file|secret_file)=`)
	loadSample(t, t.TempDir(), sampleWith(func(line string) bool { return !one.MatchString(line) }))
}

// TestSampleDefaults checks that setting an option to its documented default changes nothing.
func TestSampleDefaults(t *testing.T) {
	t.Setenv("TMPDIR", "/tmp")
	others := regexp.MustCompile(`^(\[|port=\S*:|apis=|supvisors_list=|core_identifiers=)|required`)
	needed := func(line string) bool { return others.MatchString(line) }
	dir := t.TempDir()
	bare := loadSample(t, dir, sampleWith(needed))
	full := loadSample(t, dir, sampleWith(func(line string) bool {
		return needed(line) || !strings.Contains(line, "; (example)")
	}))
	for i, of := 0, reflect.TypeFor[Config](); i < of.NumField(); i++ {
		if !of.Field(i).IsExported() {
			continue
		}
		a, b := reflect.ValueOf(*bare).Field(i).Interface(), reflect.ValueOf(*full).Field(i).Interface()
		if groups, ok := a.([]Group); ok {
			for j := range groups {
				for k := range groups[j].Specs {
					if x, y := groups[j].Specs[k], b.([]Group)[j].Specs[k]; !reflect.DeepEqual(x, y) {
						t.Errorf("%s:\n%+v without the defaults\n%+v with them", x.Program, x, y)
					}
				}
			}
		}
		if !reflect.DeepEqual(a, b) {
			t.Errorf("%s:\n%+v without the defaults\n%+v with them", of.Field(i).Name, a, b)
		}
	}
}

// TestSampleIsComplete checks that the sample has every option of Supervisor's own sample.
func TestSampleIsComplete(t *testing.T) {
	theirs, err := os.ReadFile("/usr/lib/python3/dist-packages/supervisor/skel/sample.conf")
	if errors.Is(err, fs.ErrNotExist) {
		t.Skip("needs Supervisor: sudo apt-get install supervisor")
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range regexp.MustCompile(`(?m)^;?([a-z_.]+) ?=`).FindAllStringSubmatch(string(theirs), -1) {
		if !regexp.MustCompile(`(?m)^;?` + regexp.QuoteMeta(m[1]) + ` ?=`).MatchString(Sample()) {
			t.Errorf("%s is missing", m[1])
		}
	}
}
