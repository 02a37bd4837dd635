package clustertest

import (
	"cmp"
	"fmt"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/intent"
)

// checkBooks checks that the book of each managed process and each replica shows the stops by which the core acts.
func checkBooks(v *cluster.View) error {
	for _, app := range v.Applications {
		for _, p := range app.Processes {
			if book := v.Book(p.Namespec); app.Rules.Managed && !p.IsReplica && !p.IsJob() &&
				book.IsStoppedEverywhere() != p.StoppedByUser {
				return fmt.Errorf("the core disagrees with the book %+v", book)
			}
		}
	}
	for _, program := range v.Programs {
		book := v.Book(program.Name)
		for _, r := range program.Replicas {
			record := book.Resolve(r.Name, cmp.Or(r.Nick, r.Destination))
			if (record.Want == intent.Stop) != r.IsStoppedByUser || record.IsStopOfAllHere != r.IsStoppedByAll {
				return fmt.Errorf("the scheduler has %+v, but the book has %+v", r, book)
			}
		}
	}
	return nil
}
