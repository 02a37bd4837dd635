// Package build reports the version and the commit of the running binary, and the releases that it works with.
package build
