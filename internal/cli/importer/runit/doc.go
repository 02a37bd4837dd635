// Package runit imports the service folders of runit and s6. Start reading at [Translate].
package runit
