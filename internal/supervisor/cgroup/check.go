package cgroup

// Check returns an *Unavailable if the daemon with that pid cannot create cgroups for its programs. It changes nothing,
// and tests the permissions of the calling process.
func Check(pid int) error {
	g := &Groups{pid: pid}
	_, err := g.locate("/", pid)
	return err
}
