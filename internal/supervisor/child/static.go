package child

import (
	"strconv"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/staticargs"
)

// staticServerArgs returns the arguments with which Self serves the folder of a static program. A user can execute
// that path even if the binary was replaced, or lies in a folder that the user cannot enter.
func staticServerArgs(spec *process.Spec) []string {
	o := staticargs.Options{
		Address:  ":" + strconv.Itoa(spec.Replica.Port),
		AppPath:  spec.App.Path(),
		Folder:   spec.Static.Folder,
		Fallback: spec.Static.Fallback,
	}
	if spec.HasDomain() && len(spec.Services) == 0 { // Only the local ingress connects to the replica.
		o.Address = "127.0.0.1" + o.Address
	}
	for _, entry := range spec.ServedDomains() {
		o.Locations = append(o.Locations, entry.Location())
	}
	for _, file := range spec.EnvFiles {
		o.PrivateFiles = append(o.PrivateFiles, file.Path)
	}
	for _, file := range spec.Secrets {
		o.PrivateFiles = append(o.PrivateFiles, file.Path)
	}
	return o.Args()
}
