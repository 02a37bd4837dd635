// Package importer implements "supvisors import", which translates the files of other process managers into
// supervisord.conf sections. Start reading at [Main].
//
// A parser turns a file into settings, and a translator turns the settings into program options. A setting for which
// no translator records a result is reported as left out, so that no setting is dropped silently. The configuration
// loader of the daemon then checks the result, and each option that it rejects is replaced with a note.
//
// This package detects the format of each file. Each format has its own subpackage, and package draft holds the types
// that they share.
package importer
