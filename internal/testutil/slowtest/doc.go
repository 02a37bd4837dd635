// Package slowtest keeps tests that take several seconds out of "make test".
package slowtest
