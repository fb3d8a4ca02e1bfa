#pragma once
// Proofs that other programs accept or refuse, too: the test vectors that transparency-dev/merkle
// publishes in testdata/inclusion and testdata/consistency (Apache License 2.0), without repetitions
// and without those whose hashes do not have 32 bytes. The first lines are the hashes, in base64.
// Each other line has the verdict, what is proven, its two numbers, and its hashes by their places
// in that list.

#include <string_view>

namespace cairn::chain {

inline constexpr std::string_view kMerkleVectors = R"(+sVCA+fMaWzw38tCySodnbr3CtnmIfS9jZhmLwDjwSU=
037kGJdt2VdTwcc4Yrk5j6Kiz5tP8P3+izDNlSCWFLc=
237kGJdt2VdTwcc4Yrk5j6Kiz5tP8P3+izDNlSCWFLc=
2oVOoSjtBQtBs1/8G4e46yveRh6eO1WW7Oa51ZdaCuA=
3bib5AOAnjJXUNPSY814kpwpQreUKjS3fhIslZSnTIw=
47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=
8sVCA+fMaWzw38tCySodnbr3CtnmIfS9jZhmLwDjwSU=
ApjRIpBtz8EIkstTpzmS/FufST6kybrbJ7eRtBJ6f+c=
DTrtAjFI/9KiWfvQzcf7PPl1ZYdg03dbgq9vkKrMLfw=
DrxdNDf74tsVi58Sah0RjjCBgQMdCpSfje3t68VY72o=
HrxdNDf74tsVi58Sah0RjjCBgQMdCpSfje3t68VY72o=
QnGia+DYqE8L1UyMMC58s6O10fpngKQLzOKHNHfatlg=
Tju7H3tHjc/nH7YxYxUZo7yhLJrvyhYSv85ME6hiZNQ=
Twg/ChozygdqlSeYMlgNs+DvRYS9/x9UyKNg9Q3jAx4=
Vwg/ChozygdqlSeYMlgNs+DvRYS9/x9UyKNg9Q3jAx4=
XcnaeacGWamtVZy3Ad7ZoqudgjqtL0lgz+Nw7/RgQyg=
Xwg/ChozygdqlSeYMlgNs+DvRYS9/x9UyKNg9Q3jAx4=
Y0eq8p7jwq+a+Im8H7klTavTEXfxYjLdaqsDXKOb9uQ=
ZjQLnP+zepicpUTmu3gKLHiQHT+zNzh2hRGjBhevoB0=
a0eq8p7jwq+a+Im8H7klTavTEXfxYjLdaqsDXKOb9uQ=
bjQLnP+zepicpUTmu3gKLHiQHT+zNzh2hRGjBhevoB0=
duZ9rbzfHhDht03cYIq9L5jfsW+851J3tSMqEn8gh+8=
e0eq8p7jwq+a+Im8H7klTavTEXfxYjLdaqsDXKOb9uQ=
hqKW0iTyhcZ77pPDD4owkVfw2qNdxbh+QQt4YwoJz8c=
lqKW0iTyhcZ77pPDD4owkVfw2qNdxbh+QQt4YwoJz8c=
nqKW0iTyhcZ77pPDD4owkVfw2qNdxbh+QQt4YwoJz8c=
oIaT7C5yFZcTBkHoIR5+7cy0wmQTlj7ubB4u0W/7Gl8=
q6yroAAAAAAAAAAAAAAAAAAAAAAAAAAAAGAGHgASNFY=
rBoGQ7EuTS18d5GPROD095qDi2z57FtcKD4fTYhZnms=
rra8/idLcKFPsGel5VeCZNsPqbUa9eC6FZFY8yngbnc=
sIaT7C5yFZcTBkHoIR5+7cy0wmQTlj7ubB4u0W/7Gl8=
tBoGQ7EuTS18d5GPROD095qDi2z57FtcKD4fTYhZnms=
vBoGQ7EuTS18d5GPROD095qDi2z57FtcKD4fTYhZnms=
w37kGJdt2VdTwcc4Yrk5j6Kiz5tP8P3+izDNlSCWFLc=
woVOoSjtBQtBs1/8G4e46yveRh6eO1WW7Oa51ZdaCuA=
yoVOoSjtBQtBs1/8G4e46yveRh6eO1WW7Oa51ZdaCuA=
right consistency 1 1 20 20
right consistency 1 8 20 15 24 16 19
right consistency 2 5 0 12 16 32
right consistency 6 7 21 4 9 30 1
right consistency 6 8 21 15 9 35 1
right inclusion 0 1 8 8
right inclusion 0 1 20 20
right inclusion 0 8 20 15 24 16 19
right inclusion 1 5 24 12 20 16 32
right inclusion 2 3 7 29 0
right inclusion 5 8 11 15 32 35 1
wrong consistency 0 0 5 5 5
wrong consistency 0 1 5 5 5
wrong consistency 0 5 0 12 16 32
wrong consistency 0 8 20 15 24 16 19
wrong consistency 1 1 5 5 5
wrong consistency 1 4 20 15 24 16 19
wrong consistency 1 5 0 12 16 32
wrong consistency 1 8 15 20 24 16 19
wrong consistency 1 8 20 15
wrong consistency 1 8 20 15 15 24 16 19
wrong consistency 1 8 20 15 20 24 16 19
wrong consistency 1 8 20 15 23 16 19
wrong consistency 1 8 20 15 24 13 19
wrong consistency 1 8 20 15 24 16
wrong consistency 1 8 20 15 24 16 19 15
wrong consistency 1 8 20 15 24 16 19 20
wrong consistency 1 8 20 15 24 16 22
wrong consistency 1 8 20 15 24 24 16 19
wrong consistency 1 16 20 15 24 16 19
wrong consistency 2 2 0 12 16 32
wrong consistency 2 5 0 12
wrong consistency 2 5 0 12 0 16 32
wrong consistency 2 5 0 12 12 16 32
wrong consistency 2 5 0 12 13 32
wrong consistency 2 5 0 12 16
wrong consistency 2 5 0 12 16 16 32
wrong consistency 2 5 0 12 16 28
wrong consistency 2 5 0 12 16 32 0
wrong consistency 2 5 0 12 16 32 12
wrong consistency 2 5 12 0 16 32
wrong consistency 2 8 20 15 24 16 19
wrong consistency 2 10 0 12 16 32
wrong consistency 3 5 0 12 16 32
wrong consistency 3 8 20 15 24 16 19
wrong consistency 4 7 21 4 9 30 1
wrong consistency 4 8 21 15 9 35 1
wrong consistency 5 7 21 4 9 30 1
wrong consistency 5 8 21 15 9 35 1
wrong consistency 6 3 21 4 9 30 1
wrong consistency 6 4 21 15 9 35 1
wrong consistency 6 7 4 21 9 30 1
wrong consistency 6 7 21 4
wrong consistency 6 7 21 4 4 9 30 1
wrong consistency 6 7 21 4 9 9 30 1
wrong consistency 6 7 21 4 9 26 1
wrong consistency 6 7 21 4 9 30
wrong consistency 6 7 21 4 9 30 1 4
wrong consistency 6 7 21 4 9 30 1 21
wrong consistency 6 7 21 4 9 30 33
wrong consistency 6 7 21 4 10 30 1
wrong consistency 6 7 21 4 21 9 30 1
wrong consistency 6 8 15 21 9 35 1
wrong consistency 6 8 21 15
wrong consistency 6 8 21 15 9 3 1
wrong consistency 6 8 21 15 9 9 35 1
wrong consistency 6 8 21 15 9 35
wrong consistency 6 8 21 15 9 35 1 15
wrong consistency 6 8 21 15 9 35 1 21
wrong consistency 6 8 21 15 9 35 33
wrong consistency 6 8 21 15 10 35 1
wrong consistency 6 8 21 15 15 9 35 1
wrong consistency 6 8 21 15 21 9 35 1
wrong consistency 6 14 21 4 9 30 1
wrong consistency 6 16 21 15 9 35 1
wrong consistency 7 7 21 4 9 30 1
wrong consistency 7 8 21 15 9 35 1
wrong inclusion 0 0 20 20
wrong inclusion 0 0 27 5
wrong inclusion 0 1 20 5
wrong inclusion 0 1 20 20 20
wrong inclusion 0 1 20 27
wrong inclusion 0 1 27 5
wrong inclusion 0 2 20 20
wrong inclusion 0 3 7 29 0
wrong inclusion 0 4 20 15 24 16 19
wrong inclusion 0 5 24 12 20 16 32
wrong inclusion 0 8 20 5 24 16 19
wrong inclusion 0 8 20 15 15 24 16 19
wrong inclusion 0 8 20 15 24 14 19
wrong inclusion 0 8 20 15 24 16
wrong inclusion 0 8 20 15 24 16 17
wrong inclusion 0 8 20 15 24 16 19 15
wrong inclusion 0 8 20 15 24 27 16 19
wrong inclusion 0 8 20 15 25 16 19
wrong inclusion 0 8 20 27 24 16 19
wrong inclusion 0 16 20 15 24 16 19
wrong inclusion 1 0 27 5
wrong inclusion 1 1 20 20
wrong inclusion 1 2 24 12 20 16 32
wrong inclusion 1 3 7 29 0
wrong inclusion 1 5 24 5 20 16 32
wrong inclusion 1 5 24 12 12 20 16 32
wrong inclusion 1 5 24 12 18 16 32
wrong inclusion 1 5 24 12 20 14 32
wrong inclusion 1 5 24 12 20 16
wrong inclusion 1 5 24 12 20 16 31
wrong inclusion 1 5 24 12 20 16 32 12
wrong inclusion 1 5 24 12 20 27 16 32
wrong inclusion 1 5 24 27 20 16 32
wrong inclusion 1 8 20 15 24 16 19
wrong inclusion 1 10 24 12 20 16 32
wrong inclusion 2 1 7 29 0
wrong inclusion 2 1 20 20
wrong inclusion 2 1 27 5
wrong inclusion 2 3 7 5 0
wrong inclusion 2 3 7 27 0
wrong inclusion 2 3 7 29
wrong inclusion 2 3 7 29 0 29
wrong inclusion 2 3 7 29 6
wrong inclusion 2 3 7 29 29 0
wrong inclusion 2 5 24 12 20 16 32
wrong inclusion 2 6 7 29 0
wrong inclusion 2 8 20 15 24 16 19
wrong inclusion 3 3 7 29 0
wrong inclusion 3 5 24 12 20 16 32
wrong inclusion 4 8 11 15 32 35 1
wrong inclusion 5 4 11 15 32 35 1
wrong inclusion 5 8 11 5 32 35 1
wrong inclusion 5 8 11 15 15 32 35 1
wrong inclusion 5 8 11 15 31 35 1
wrong inclusion 5 8 11 15 32 27 35 1
wrong inclusion 5 8 11 15 32 34 1
wrong inclusion 5 8 11 15 32 35
wrong inclusion 5 8 11 15 32 35 1 15
wrong inclusion 5 8 11 15 32 35 2
wrong inclusion 5 8 11 27 32 35 1
wrong inclusion 5 16 11 15 32 35 1
wrong inclusion 6 8 11 15 32 35 1
wrong inclusion 7 8 11 15 32 35 1
wrong inclusion 18446744073709551615 1 20 20
wrong inclusion 18446744073709551615 8 20 15 24 16 19
)";

}  // namespace cairn::chain
