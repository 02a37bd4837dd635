//go:build amd64 || arm64 || arm

package fork

// clone makes the system call clone or clone3, and returns its raw result. The child makes the calls from first on,
// until one of them replaces or ends it. The child runs no Go code and uses no stack.
func clone(number, arg0, arg1 uintptr, first *call) (result uintptr)
