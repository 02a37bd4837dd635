package pm2

import (
	"cmp"
	"fmt"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
)

// An instanceSet is an app of an ecosystem file, or the entries of a dump that are instances of one app.
type instanceSet struct {
	settings draft.Settings // settings of the first entry
	first    int            // instance number of the first entry
	entries  int
}

// groupInstances joins the entries of a dump that run the same app in the same way. An equal name is not enough,
// because PM2 names an app after its script.
func groupInstances(entries draft.Settings) []*instanceSet {
	var sets []*instanceSet
	byIdentity := map[string]*instanceSet{}
	for _, entry := range entries {
		all := entry.Children
		if !isDumped(all) {
			sets = append(sets, &instanceSet{settings: all, entries: 1})
			continue
		}
		key := identity(all)
		number := all.Last(instanceVariable(all))
		number.Keep("environment")
		// numprocs numbers its processes without gaps.
		if set := byIdentity[key]; set != nil &&
			(isClusterMode(all) || number == nil || number.Value == strconv.Itoa(set.first+set.entries)) {
			set.entries++
			all.Judge(draft.Same, "an instance of %s, whose first entry has the same settings", appName(all))
			continue
		}
		byIdentity[key] = &instanceSet{settings: all, first: number.Number(0), entries: 1}
		sets = append(sets, byIdentity[key])
	}
	return sets
}

func instanceVariable(entry draft.Settings) string {
	return entry.Last("instance_var").Or("NODE_APP_INSTANCE")
}

func isClusterMode(entry draft.Settings) bool {
	return strings.HasPrefix(entry.Last("exec_mode").Or(""), "cluster")
}

// identity returns a key that is equal for two entries of a dump if they can become instances of one program.
func identity(entry draft.Settings) string {
	ignored := stateKeys + " status " + sessionVariables + " " + instanceVariable(entry)
	if isClusterMode(entry) { // Only one instance will run, even if each has its own value of this variable.
		ignored += " " + entry.Last("increment_var").Or("")
	}
	var describe func(all draft.Settings) []string
	describe = func(all draft.Settings) (facts []string) {
		for i, s := range all {
			switch {
			case s.Name == "":
				facts = append(facts, fmt.Sprintf("%d=%q%s", i, s.Value, describe(s.Children)))
			case draft.Among(s.Name, "pm_out_log_path pm_err_log_path pm_log_path"):
				facts = append(facts, s.Name+"="+withoutInstanceID(s.Value))
			case draft.Among(s.Name, "pm_exec_path pm_cwd"), !draft.Among(s.Name, ignored):
				facts = append(facts, fmt.Sprintf("%s=%q%s", s.Name, s.Value, describe(s.Children)))
			}
		}
		slices.Sort(facts)
		return facts
	}
	return fmt.Sprint(isStopped(entry), describe(entry))
}

// countInstances returns the number of processes that PM2 starts.
func (a app) countInstances(set *instanceSet) int {
	instances := a.Last("instances")
	instances.Keep("numprocs")
	if a.isDump {
		return set.entries
	}
	count := 0
	if instances.Or("") != "max" {
		count = instances.Number(1)
	}
	if count <= 0 {
		count = max(runtime.NumCPU()+count, 1)
		instances.Differ("PM2 derives the number from the CPUs at each start, which gives %d on this host", count)
	}
	return count
}

// isCluster reports whether PM2 runs the app in its cluster mode, which is the default for node with instances.
func (a app) isCluster(command string) bool {
	mode := a.Last("exec_mode")
	instances := a.Last("instances")
	mode.Keep("each instance is a process")
	if mode != nil || a.isDump || instances == nil {
		return isClusterMode(a.Settings)
	}
	count, _ := strconv.Atoi(instances.Value)
	return count >= -1 && draft.Among(filepath.Base(command), "node bun")
}

func (a app) setInstances(first, count int, isCluster bool) {
	switch instances := a.Last("instances"); {
	case count == 1:
	case isCluster:
		cmp.Or(instances, a.Last("exec_mode")).Differ("one process runs in place of %d, because processes cannot "+
			"share a port as in the cluster mode. Add numprocs if the app has no port, or if it listens on "+
			"descriptor 3 of sockets", count)
	default:
		a.p.Replicate(count, instances)
		if first > 0 {
			a.p.Set("numprocs_start", strconv.Itoa(first))
		}
	}
}
