// Package compose imports process-compose files. internal/cli/importer/defaults.md lists the default behaviour of
// process-compose that the import reproduces. Start reading at [Translate].
package compose
