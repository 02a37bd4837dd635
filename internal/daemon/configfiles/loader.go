package configfiles

import (
	"errors"
	"io/fs"
	"path/filepath"
	"sync/atomic"

	"github.com/supvisors/supvisors/internal/cluster/discovery/render"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/statedir"
	"github.com/supvisors/supvisors/internal/daemon/trust"
	"github.com/supvisors/supvisors/internal/state/history/eventlog"
)

// A ReadFunc returns the content of a configuration or rules file. A nil ReadFunc means a plain read without a
// signature check.
type ReadFunc func(path string) ([]byte, error)

// A ParseFunc is config.Load or config.LoadPartly.
type ParseFunc func(path string, flags config.Flags, read func(path string) ([]byte, error)) (*config.Config, error)

// Load reads the configuration at path, checks its signatures if it requires them, and checks its programs with
// replicas against its rules files.
func Load(parse ParseFunc, path string, flags config.Flags) (*config.Config, error) {
	cfg, err := loadVerified(parse, path, flags)
	if err != nil {
		return nil, err
	}
	return rejectUnusable(cfg)
}

// loadVerified reads the configuration at path. If the configuration requires signatures, loadVerified discards the
// first result and reads all files again with signature checks.
func loadVerified(parse ParseFunc, path string, flags config.Flags) (*config.Config, error) {
	if flags.Site == nil {
		flags.Site = LocalSite{}
	}
	cfg, err := parse(path, flags, nil)
	if err != nil || !cfg.RequiresSignedConfig() {
		return cfg, err
	}
	read, err := signedReader(cfg)
	if err != nil {
		return nil, err
	}
	return parse(path, flags, read)
}

// A Loader reads the configuration again for a running daemon. If the daemon's current configuration requires
// signatures, the Loader requires them too, whatever the new files say.
type Loader struct {
	env   *base.Env
	hooks *base.Hooks
	flags config.Flags
	// beforeRead is set by BeforeRead.
	beforeRead atomic.Pointer[func()]
}

// NewLoader returns a Loader that selects the sections for the node with the given name.
func NewLoader(env *base.Env, hooks *base.Hooks, nodeName string) *Loader {
	flags := env.Flags
	flags.Site = LocalSite{Name: nodeName}
	flags.AppCache = new(config.AppCache)
	return &Loader{env: env, hooks: hooks, flags: flags}
}

// BeforeRead sets a function that runs before each read of the configuration. It must not use the Loader.
func (l *Loader) BeforeRead(f func()) { l.beforeRead.Store(&f) }

// Flags returns the daemon's command-line flags, with Site set to the local node.
func (l *Loader) Flags() config.Flags { return l.flags }

// Reread reads the daemon's configuration file, and fails on any error in it, as the daemon does at startup.
func (l *Loader) Reread() (*config.Config, error) { return l.Read(l.env.Path, config.Load) }

// RereadPartly reads the daemon's configuration file as the update command does: an error in a program's section
// affects only that program.
func (l *Loader) RereadPartly() (*config.Config, error) { return l.Read(l.env.Path, config.LoadPartly) }

// Read reads a configuration file like Load, and checks that the sources of its templates can be loaded.
func (l *Loader) Read(path string, parse ParseFunc) (*config.Config, error) {
	return l.ReadAt(l.flags.Site, path, parse)
}

// ReadAt is like Read, but takes the node's name and its sets of files from site.
func (l *Loader) ReadAt(site config.Site, path string, parse ParseFunc) (*config.Config, error) {
	if prepare := l.beforeRead.Load(); prepare != nil {
		(*prepare)()
	}
	flags := l.flags
	flags.Site = site
	cfg, err := l.read(path, flags, parse)
	if err == nil {
		cfg, err = rejectUnusable(cfg)
	}
	if err == nil {
		_, err = render.Load(cfg)
	}
	if err != nil {
		return nil, err
	}
	return cfg, nil
}

func (l *Loader) read(path string, flags config.Flags, parse ParseFunc) (*config.Config, error) {
	current := l.env.Config
	if !current.RequiresSignedConfig() {
		return loadVerified(parse, path, flags)
	}
	read, err := signedReader(current)
	if err != nil {
		return nil, err
	}
	return parse(path, flags, reportBadSignatures(l.hooks, read))
}

// signedReader returns a ReadFunc that accepts only files that are signed with a key in the node's trust store.
func signedReader(cfg *config.Config) (ReadFunc, error) {
	store, err := trust.Open(filepath.Join(statedir.Current(cfg), "trust"))
	if err != nil {
		return nil, err
	}
	return store.ReadSigned, nil
}

// RulesReader returns the ReadFunc for rules files. It is nil unless the configuration requires signed rules.
func RulesReader(cfg *config.Config) (ReadFunc, error) {
	if !cfg.RequiresSignedRules() {
		return nil, nil
	}
	return signedReader(cfg)
}

// reportBadSignatures wraps read so that each failed signature check is also emitted as a base.Note. It returns nil
// if read is nil.
func reportBadSignatures(hooks *base.Hooks, read ReadFunc) ReadFunc {
	if read == nil {
		return nil
	}
	return func(path string) ([]byte, error) {
		data, err := read(path)
		var missing *fs.PathError
		if err != nil && !errors.As(err, &missing) {
			hooks.EmitNote(base.Note{Code: eventlog.CodeDeploymentConfigurationError, Err: err})
		}
		return data, err
	}
}
