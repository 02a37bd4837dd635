package leftover

import "sync"

// traits are what a process has inherited, and so show whose descendant it is. Each is read at most once, and only when
// it is needed, because hundreds of searches may examine the same orphans.
type traits struct {
	marker func() string
	// pipes returns the inodes of stdout and stderr.
	pipes func() [2]uint64
	// environment returns the variables, each preceded and followed by a zero byte.
	environment func() []byte
}

func newTraits(pid int) *traits {
	return &traits{
		marker:      sync.OnceValue(func() string { return Marker(pid) }),
		pipes:       sync.OnceValue(func() [2]uint64 { return [2]uint64{inodeOf(pid, 1), inodeOf(pid, 2)} }),
		environment: sync.OnceValue(func() []byte { return append([]byte{0}, environ(pid)...) }),
	}
}
