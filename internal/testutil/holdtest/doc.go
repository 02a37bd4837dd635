// Package holdtest makes file access hang in a test, as it does on a network disk whose server is gone.
package holdtest
