package intent

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// A Book has the records of one process, or of the replicas of one program. A copy of the process for which no command
// is known has a record with NoWish. A Book is a snapshot of the stores, and is never written back.
type Book []Record

// Resolve returns the latest record that covers a process on a node, or the zero Record. Of records with the same
// version, the last one wins.
func (b Book) Resolve(name process.Namespec, node string) (latest Record) {
	for _, r := range b {
		if r.covers(name, node) && r.Version.Compare(latest.Version) >= 0 {
			latest = r
		}
	}
	return latest
}

// IsStoppedEverywhere reports whether the book has a process, and users have stopped each of them on each of its nodes.
func (b Book) IsStoppedEverywhere() bool {
	return len(b) > 0 && !slices.ContainsFunc(b, func(r Record) bool { return !b.isStopped(r) })
}

// StoppedNodes returns the sorted nicks of the nodes whose own copy of a process is stopped. It is empty for a process
// that the cluster keeps only as a whole.
func (b Book) StoppedNodes() (nicks []string) {
	for _, r := range b {
		if r.Node != "" && b.isStopped(r) {
			nicks = append(nicks, r.Node)
		}
	}
	slices.Sort(nicks)
	return slices.Compact(nicks)
}

// isStopped reports whether a stop has the last word on the process and the node of a record.
func (b Book) isStopped(r Record) bool { return b.Resolve(r.Name, r.Node).Want == Stop }
