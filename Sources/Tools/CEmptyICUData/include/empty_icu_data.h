// Linking this target keeps Foundation's 34 MB of ICU data (locales, calendars, collations) out
// of the binary. podmesh formats nothing by locale and reads time zones from the host.
//
// Unit tests load the shared ICU library with its data. Only end-to-end tests show when new code
// needs it, as DateFormatter, NumberFormatter and URLComponents.host do.
