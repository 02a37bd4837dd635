package doctor

import "slices"

// FullFiles remembers the files whose disk has been full. A writer keeps the error of its last write, which would
// become a new problem as soon as the disk has room, and would last until the next write. The zero value is ready to
// use. It is not safe for concurrent use.
type FullFiles struct {
	wasFull map[Resource]bool
}

// DropRepaired returns the problems of a host without the writes that failed on a full disk which has room again.
func (f *FullFiles) DropRepaired(problems []Problem) (remaining []Problem) {
	isFull := map[Resource]bool{}
	for _, p := range problems {
		for _, file := range p.Breaks {
			isFull[file] = true
		}
	}
	hasRoomAgain := func(file Resource) bool { return f.wasFull[file] && !isFull[file] }
	var awaitingWrite []Resource
	for _, p := range problems {
		if p.IsOutOfSpace && slices.ContainsFunc(p.CausedBy, hasRoomAgain) {
			awaitingWrite = append(awaitingWrite, p.CausedBy...)
		} else {
			remaining = append(remaining, p)
		}
	}
	f.wasFull = isFull
	for _, file := range awaitingWrite {
		f.wasFull[file] = true
	}
	return remaining
}
