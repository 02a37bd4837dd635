// Package drain implements ops.drain, ops.undrain and ops.remove_node. The Master moves the processes. This package
// checks that a node may be drained or removed, marks the node, waits for the moves, and reports where each process
// runs and why any has stayed.
//
// Start reading at [Methods]. remove.go has the removal of a node, which begins with a drain.
package drain
