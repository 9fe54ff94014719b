#include <stdint.h>

// An ICU common data file with no entries: the header of udata.h, then a table of contents.
struct empty_icu_data {
    uint16_t header_size;
    uint8_t magic[2];
    uint16_t info_size;
    uint16_t reserved_word;
    uint8_t is_big_endian;
    uint8_t charset_family;
    uint8_t code_unit_size;
    uint8_t reserved_byte;
    char format[4];
    uint8_t format_version[4];
    uint8_t data_version[4];
    uint8_t padding[8];
    uint32_t entry_count;
};

// The name holds the ICU version of the Swift toolchain. With another version the linker takes
// the real data: the binary grows and works the same.
_Alignas(16) const struct empty_icu_data icudt76_dat = {
    .header_size = 32,
    .magic = {0xda, 0x27},
    .info_size = 20,
    .code_unit_size = 2,
    .format = {'C', 'm', 'n', 'D'},
    .format_version = {1},
};

// That of Debian's Swift 6.2, which builds for arm64.
extern const struct empty_icu_data icudt74_dat __attribute__((alias("icudt76_dat")));
