// Package importertest runs imports for the tests of the format packages. It depends on all of those packages, so only
// external test packages can use it. Most tests call [Check].
package importertest
