#pragma once

#include <stddef.h>

/// The bytes of a file in Page/, and their count; NULL if there is no such file.
const unsigned char *dashboard_page_file(const char *name, size_t *count);
