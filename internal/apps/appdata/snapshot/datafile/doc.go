// Package datafile reads and writes the archive of "supervisorctl data save". It touches no files, and compiles for
// every system that the client runs on.
//
// The archive is a plain .tar.gz. Its first member is supvisors-data.json, which holds the Header. The folders of the
// app follow, in the order of ComparePaths. Owners are stored as the names of the app's accounts, never as numbers.
// The checksum of gzip and the totals in the Header reveal damage.
package datafile
