// Package handlertest has helpers for testing HTTP handlers: test servers, realistic requests, and a recorder for
// the calls that a handler makes to a fake backend. Start with [Serve] and [Do].
package handlertest
