// Package pm2 imports PM2 ecosystem files, and the dump.pm2 file that "pm2 save" writes. internal/cli/importer/defaults.md lists
// the default behaviour of PM2 that the import reproduces. Start reading at [Translate].
package pm2
