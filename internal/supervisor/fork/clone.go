//go:build amd64 || arm64 || arm

package fork

// clone makes a process that shares the memory of this one and makes the calls from the first on, until one of them replaces or ends it. It never runs any
// code of Go, and needs no stack. The kernel sets living to 0 when the memory is not shared any more.
// number is that of clone, or of clone3: then flags is the address of its arguments, and size their size.
func clone(number, flags, size uintptr, living *uint32, first *call) (result uintptr)
