package config

import (
	"crypto/sha256"
	"maps"
	"os"
	"reflect"
	"slices"
	"sync"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/process"
)

// An AppCache lets the loads of a daemon share the installed apps that have not changed, so that the deploy of one app
// does not parse the others. It holds neither drafts nor apps with errors. The zero value is an empty cache, and it is
// safe for concurrent use.
type AppCache struct {
	// mu also guards the documents of the apps, which record the options that were looked up.
	mu     sync.Mutex
	inputs appInputs
	// apps holds the apps of the last load by name. The map is replaced, and never modified.
	apps map[string]cachedApp
}

// cachedApp is an app before it is compared with the rest of the configuration.
type cachedApp struct {
	file     SavedApp
	withheld Variables
	loaded   *appLoader
}

// appInputs holds what an app depends on besides its own file.
type appInputs struct {
	host, serverURL string
	runsAsRoot      bool
	localNames      []string
	placeholders    ini.Vars
	environment     []process.EnvVar
	// users and groups are the hashes of the host's account files.
	users, groups [sha256.Size]byte
}

func (l *loader) appInputs(node *Config) appInputs {
	hashFile := func(path string) [sha256.Size]byte {
		data, _ := os.ReadFile(path) // A file that cannot be read defines no account.
		return sha256.Sum256(data)
	}
	return appInputs{
		host:         l.host,
		serverURL:    node.ServerURL,
		runsAsRoot:   node.RunsAsRoot(),
		localNames:   l.localNames,
		placeholders: l.env,
		environment:  node.EnvironmentForApps(),
		users:        hashFile("/etc/passwd"),
		groups:       hashFile("/etc/group"),
	}
}

// loadApps returns the checked apps of a load. It parses only those that the cache lacks.
func (c *AppCache) loadApps(l *loader, node *Config) (apps []*appLoader) {
	if len(l.apps) == 0 {
		return nil
	}
	inputs := l.appInputs(node)
	known, next := c.appsFor(inputs), map[string]cachedApp{}
	for _, file := range l.apps {
		app, isKnown := known[file.Name]
		if isKnown {
			next[file.Name] = app // A draft must not evict the installed version.
		}
		withheld := node.findWithheld(file)
		if !isKnown || !reflect.DeepEqual(app.file, file) || !slices.Equal(app.withheld, withheld) {
			app = cachedApp{file: file, withheld: withheld, loaded: l.loadAppWithGrants(node, file, withheld)}
		}
		if !file.IsDraft && app.loaded.problems == nil {
			next[file.Name] = app
		}
		apps = append(apps, app.loaded.copyForChecks())
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.inputs = inputs
	c.apps = next
	l.checkApps(node, apps)
	return apps
}

// appsFor returns the cached apps if they were loaded with the same inputs.
func (c *AppCache) appsFor(inputs appInputs) map[string]cachedApp {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !reflect.DeepEqual(c.inputs, inputs) {
		return nil
	}
	return c.apps
}

// copyForChecks returns a copy that collects its own problems, because a conflict may be gone in the next load.
func (a *appLoader) copyForChecks() *appLoader {
	own := *a.loader
	own.reported = maps.Clone(own.reported)
	return &appLoader{loader: &own, source: a.source, result: a.result}
}
