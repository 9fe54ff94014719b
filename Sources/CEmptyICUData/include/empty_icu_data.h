// Linking this target keeps Foundation's 34 MB of ICU data (locales, calendars, collations) out
// of the binary. podmesh formats nothing by locale and reads time zones from the host.
