package supvisors

import "github.com/supvisors/supvisors/internal/cluster"

// These methods give the tests of package supvisors_test access to internals.

func (f *Feed) PublishChanges(v *cluster.View) { f.publishChanges(v) }

func (d *Disabilities) Name() string { return d.name }

func (d *Disabilities) SetName(name string) { d.name = name }
