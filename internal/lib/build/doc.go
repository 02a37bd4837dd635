// Package build reports the version and the commit of the running binary.
package build
