// Package geometry stores, formats and compares spatial values. The spatial
// functions of package functions use it, and it imports no other package of this project.
//
// A Geometry is one of the seven OpenGIS types, and an MBR is its minimum bounding rectangle. wkt.go
// reads and writes well-known text (WKT), and wkb.go does the same for well-known binary (WKB).
// standard.go and earth.go have what the ST_ functions of MySQL 8 need in the plane and on the ellipsoid.
//
// # Storage format
//
// A column value is a 4-byte SRID followed by the geometry in WKB: byte order, type, and then its
// points or parts. All numbers are written little-endian.
//
// # Invariants
//
//  1. The relations of MySQL 5.5 compare bounding rectangles: two polygons touch if their MBRs do.
//  2. Input is not trusted. ParseWKT, ReadWKB and Decode report invalid geometries.
package geometry
