package apikeys

import (
	"github.com/supvisors/supvisors/internal/access/auth/key"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/lib/heartbeat"
	"github.com/supvisors/supvisors/internal/state"
)

// Part loads or creates the API keys.
type Part struct {
	base.Idle
	env    *base.Env
	folder *state.Folder
	keys   *key.Keys
	worker *heartbeat.Worker
}

// NewPart returns a part that stores the keys in the given state folder.
func NewPart(env *base.Env, folder *state.Folder) *Part { return &Part{env: env, folder: folder} }

// Open implements base.Part.
func (p *Part) Open() (err error) {
	if !p.env.Config.RequiresAPIKeys() {
		return nil
	}
	p.worker = p.env.Workers.Add("Store")
	p.keys, err = key.Open(p.folder, p.folder.Path(""))
	if err != nil {
		p.env.Log.Warn("the files with the keys cannot be written: " + base.OneLine(err.Error()))
	}
	p.worker.Set(heartbeat.Started)
	p.worker.Set(heartbeat.Initialized)
	return nil
}

// Close implements base.Part.
func (p *Part) Close() error {
	p.worker.Set(heartbeat.Terminated)
	return nil
}

// Keys returns the API keys. It returns nil if neither API is enabled, or if the keys could not be loaded.
func (p *Part) Keys() *key.Keys { return p.keys }
