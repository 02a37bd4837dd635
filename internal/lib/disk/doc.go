// Package disk writes files so that they survive a crash or a power loss. After [Replace], a file has either its old
// or its new content, never a mixture. The package follows links by the rules of package safepath.
package disk
