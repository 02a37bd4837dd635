package imports

import (
	"slices"
	"testing"
)

// subsystems has the finer rules within the levels. It maps a folder to the other subsystems that it may import, in
// addition to lib. A package belongs to the longest of these folders that contains it, but a part belongs to none.
var subsystems = map[string][]string{
	"rpc":      nil,
	"rules":    nil,
	"rest":     {"access/listener", "rpc"},
	"examples": {"rpc"},

	"process":               nil,
	"intent":                {"process"},
	"config":                {"process", "rules"},
	"config/lint":           {"config", "process", "supervisor", "rules"},
	"supervisor":            {"access/listener", "config", "intent", "process", "supervisor/staticargs"},
	"supervisor/staticargs": nil,
	"cluster":               {"intent", "process", "rules"},
	"cluster/node":          {"access/listener", "cluster", "intent", "process", "rpc", "rules"},
	"cluster/discovery":     {"cluster", "config", "process", "supervisor"},
	"access/listener":       nil,
	"access/login":          nil,
	"access/auth":           {"access/listener", "config", "process", "rest", "rpc"},
	"state":                 nil,
	"state/backup":          {"state", "supervisor"},
	"state/history":         {"api/ops/progress", "process", "state", "supervisor"},
	"api/ops/progress":      nil,
	"api/ops":               {"api/ops/progress", "process", "rpc"},
	"api/control":           {"api/ops", "intent", "process", "rpc"},
	"api": {
		"access/auth", "access/listener", "access/login", "api/control", "api/ops", "api/ops/progress", "cluster",
		"cluster/discovery", "cluster/node", "config", "config/lint", "intent", "process", "rest", "rpc", "rules",
		"state", "state/backup", "state/history", "supervisor",
	},

	"apps/rollout":          {"api/ops/progress", "cluster", "process"},
	"apps/archive":          nil,
	"apps/runstream":        {"rpc"},
	"apps/appdata/snapshot": nil,
	"apps/appdata/survey":   nil,
	"apps/ingress/route":    {"process"},
	"apps/ingress/acme":     {"apps/ingress/route", "process"},
	"apps/ingress/control":  {"apps/ingress/route"},
	"apps/ingress/proxy":    {"access/listener", "apps/ingress/route", "process"},
	"apps/ingress/static":   {"process", "supervisor/staticargs"},
	"apps/ingress/traffic":  {"apps/ingress/route", "process"},
	"apps/ingress/server":   {"apps/ingress/control", "apps/ingress/proxy", "apps/ingress/route"},
	"apps/ingress/launch": {
		"access/listener", "apps/ingress/control", "apps/ingress/route", "config", "process", "supervisor",
	},

	"supvisors":     {"cli/entrypoint"},
	"supervisorctl": {"ctl"},
}

// withoutLib lists the subsystems that must not even import lib, because other modules use or copy them.
var withoutLib = []string{"rpc", "rules", "examples"}

// findSubsystem returns the subsystem of a package. It returns the package's own name if it belongs to none.
func findSubsystem(p productPackage) string {
	longest := ""
	for folder := range subsystems {
		if in(p.name, folder) && len(folder) > len(longest) {
			longest = folder
		}
	}
	if longest == "" || p.isPart {
		return p.name
	}
	return longest
}

func TestSubsystems(t *testing.T) {
	product := listProduct(t)
	for _, p := range product {
		own := findSubsystem(p)
		allowed, hasRule := subsystems[own]
		if !hasRule {
			continue
		}
		for _, imported := range p.imports {
			other := findSubsystem(product[imported])
			isAllowedLib := in(imported, "lib") && !slices.Contains(withoutLib, own)
			if other != own && !isAllowedLib && !slices.Contains(allowed, other) && !isException(p.name, imported) {
				t.Errorf("%s must not import %s", p.name, imported)
			}
		}
	}
}
