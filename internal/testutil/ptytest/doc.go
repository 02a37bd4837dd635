// Package ptytest opens pseudo terminals for tests of interactive commands.
package ptytest
