package fork

import (
	"slices"
	"sync"

	"golang.org/x/sys/unix"
)

// A fork copies all descriptors, and the child closes them again: with thousands of programs, that is most of a start. So the child shares the table at
// first, puts its files on a ledge of low numbers, and then takes a copy of the table up to there.

// manyFiles is the number of a descriptor from which on that pays.
const manyFiles = 256

// ledge is descriptors that are kept for one child at a time. Between two, they are open on nothing. Nil is no ledge.
type ledge struct {
	slots   [4]uintptr
	nothing int
}

// ledges are those that are free. A child whose exec hangs keeps its own.
var ledges = make(chan *ledge, 4)

// Reserve takes the descriptors for ledges, while low numbers are still free. Linux before 5.9 gets none.
var Reserve = sync.OnceFunc(func() {
	const none = uint(^uint32(0))
	if unix.CloseRange(none, none, 0) != nil {
		return
	}
	nothing, err := unix.Eventfd(0, unix.EFD_CLOEXEC)
	if err != nil {
		return
	}
	for range cap(ledges) {
		l := &ledge{nothing: nothing}
		for i := range l.slots {
			fd, err := unix.FcntlInt(uintptr(nothing), unix.F_DUPFD_CLOEXEC, len(l.slots))
			if err != nil {
				return
			}
			l.slots[i] = uintptr(fd)
		}
		ledges <- l
	}
})

// takeLedge returns one for these files, if that pays and one is free.
func takeLedge(files []uintptr) *ledge {
	if len(files) <= len(ledge{}.slots) && slices.Max(files) >= manyFiles {
		select {
		case l := <-ledges:
			return l
		default:
		}
	}
	return nil
}

// carry has a child that shares the table make one of its own, and returns where its files are then.
func (l *ledge) carry(s *script, files []uintptr) []uintptr {
	if l == nil {
		return files
	}
	for i, fd := range files {
		s.must(unix.SYS_DUP3, fd, l.slots[i], unix.O_CLOEXEC)
	}
	s.must(unix.SYS_CLOSE_RANGE, slices.Max(l.slots[:])+1, uintptr(^uint32(0)), unix.CLOSE_RANGE_UNSHARE)
	return l.slots[:len(files)]
}

// release lets go of the files of a child that does not share the table any more.
func (l *ledge) release() {
	if l == nil {
		return
	}
	for _, slot := range l.slots {
		_ = unix.Dup3(l.nothing, int(slot), unix.O_CLOEXEC) // both are open
	}
	ledges <- l
}
