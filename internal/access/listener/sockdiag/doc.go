// Package sockdiag looks up TCP sockets of this host through the kernel's sock_diag(7) interface, as ss does. The
// cost of a lookup does not depend on the number of sockets.
package sockdiag
