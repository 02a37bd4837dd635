package base

import (
	"errors"
	"io/fs"
	"path/filepath"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/trust"
	"github.com/supvisors/supvisors/internal/discovery/render"
	"github.com/supvisors/supvisors/internal/history/eventlog"
)

// Reader reads a file of the configuration, or of the rules; nil is as it is.
type Reader func(path string) ([]byte, error)

// signedReader wants the signature of somebody who is trusted.
func signedReader(cfg *config.Config) (Reader, error) {
	store, err := trust.Open(filepath.Join(StateFolder(cfg).Where(), "trust"))
	if err != nil {
		return nil, err
	}
	return store.ReadSigned, nil
}

// A loader is config.LoadWith or config.LoadPartly.
type loader func(path string, flags config.Flags, read func(path string) ([]byte, error)) (*config.Config, error)

// LoadConfig reads the configuration. One that wants to be signed is read as such: nothing counts of what was read before.
func LoadConfig(load loader, path string, flags config.Flags) (*config.Config, error) {
	if flags.Site == nil {
		flags.Site = LocalSite{}
	}
	cfg, err := load(path, flags, nil)
	if err != nil || cfg.Agent == nil || !cfg.Agent.SignedConfig {
		return cfg, err
	}
	read, err := signedReader(cfg)
	if err != nil {
		return nil, err
	}
	return load(path, flags, read)
}

// Reread reads the configuration again, as a daemon that starts would.
func (b *Base) Reread() (*config.Config, error) { return b.Read(b.Path, config.LoadWith) }

// RereadPartly reads it as an update does: what is wrong with a program costs that program alone.
func (b *Base) RereadPartly() (*config.Config, error) { return b.Read(b.Path, config.LoadPartly) }

// Read reads a configuration file, and the sources of its templates. If the configuration of this session requires signatures, so does the next one.
func (b *Base) Read(path string, load loader) (*config.Config, error) {
	return b.ReadAt(b.Flags.Site, path, load)
}

// ReadAt is Read with other sets.
func (b *Base) ReadAt(site config.Site, path string, load loader) (*config.Config, error) {
	flags := b.Flags
	flags.Site = site
	cfg, err := b.read(path, flags, load)
	if err == nil {
		_, err = render.Load(cfg)
	}
	if err != nil {
		return nil, err
	}
	return cfg, nil
}

func (b *Base) read(path string, flags config.Flags, load loader) (*config.Config, error) {
	if b.Config.Agent == nil || !b.Config.Agent.SignedConfig {
		return LoadConfig(load, path, flags)
	}
	read, err := signedReader(b.Config)
	if err != nil {
		return nil, err
	}
	return load(path, flags, b.Noting(read))
}

// RulesReader reads the rules files as the options want it.
func RulesReader(cfg *config.Config) (Reader, error) {
	if cfg.Agent == nil || !cfg.Agent.SignedRules {
		return nil, nil
	}
	return signedReader(cfg)
}

// Noting has what is refused for its signature in the history too.
func (b *Base) Noting(read Reader) Reader {
	if read == nil {
		return nil
	}
	return func(path string) ([]byte, error) {
		data, err := read(path)
		var missing *fs.PathError
		if err != nil && !errors.As(err, &missing) {
			b.Note(Note{Code: eventlog.CodeDeploymentConfigurationError, Err: err})
		}
		return data, err
	}
}
