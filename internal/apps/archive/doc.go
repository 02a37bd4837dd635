// Package archive checks and unpacks the archive of a release: zip, or tar with or without gzip, zstd, xz or bzip2. It
// writes nothing outside the new folder, and its memory use does not grow with the size of the files.
//
// Start reading at Check, which validates an upload, and Unpack, which extracts it on each node. The client packs a
// folder with ScanFolder, so this package must compile for macOS and Windows.
//
// Folder.Pack, Repack and ReplaceFile compress each file by itself, and buffer their output. The subpackage delta can
// therefore transfer only those parts of their archives that an earlier version lacks.
package archive
