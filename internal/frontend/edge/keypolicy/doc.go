// Package keypolicy derives from a listener's options which clients the device API and the agent API admit without a
// key. It is a helper of those two parts, and has one function, [For].
package keypolicy
