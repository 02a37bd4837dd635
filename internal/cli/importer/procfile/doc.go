// Package procfile imports a Procfile as foreman would run it. internal/cli/importer/defaults.md lists the default behaviour of
// foreman that the import reproduces. Start reading at [Translate].
package procfile
